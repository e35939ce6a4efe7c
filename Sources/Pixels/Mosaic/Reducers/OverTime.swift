/// Stands for a plan's formulas over time: the renderer keeps the series of all their inputs, and a
/// `TimeEvaluator` makes the outputs of them together.
struct OverTime: Reducer {
    let name = "over time"
    let method = ReducerMethod.formulas
}
