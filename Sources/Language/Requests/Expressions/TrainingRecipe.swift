/// The formulas and options that made a model's training table, as `save_model` stores them in its file.
public struct TrainingRecipe: Codable, Hashable, Sendable {
    /// The formulas of `lets` and `expressions`, and those of custom indices, by their names.
    let formulas, indices: [String: String]?
    let select: SelectionRule?
    let each, step: PeriodRule?
    let fill: FillRule?
    let months: MonthSet?
    let condition: String?

    private enum CodingKeys: String, CodingKey {
        case formulas, indices, select, each, step, fill, months
        case condition = "where"
    }
}
