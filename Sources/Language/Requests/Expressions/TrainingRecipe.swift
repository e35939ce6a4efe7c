import Basics

/// The formulas and options that made a model's training table, as the Python client's `save_model` stores
/// them in its file.
public struct TrainingRecipe: Codable, Hashable, Sendable {
    /// The named formulas and the custom spectral indices, by their names.
    let formulas, indices: [String: String]?
    /// The compositing method.
    let select: SelectionRule?
    /// The periods that get a column each, and the periods of temporal resampling.
    let each, step: PeriodRule?
    let fill: FillRule?
    let months: MonthSet?
    let condition: String?

    private enum CodingKeys: String, CodingKey {
        case formulas, indices, select, each, step, fill, months
        case condition = "where"
    }
}
