import CKernels

/// The lowest or the highest value; of equal ones that of the first scene.
struct Extreme: RunningReducer {
    static let lowest = Extreme(name: "min", sign: 1)
    static let highest = Extreme(name: "max", sign: -1)

    let name: String
    /// What makes the better value the lower one.
    let sign: Float
    let stateBytes = 0

    var pick: ScenePick? { .byValue(worst: sign * .greatestFiniteMagnitude) }

    func add(_ observation: Observation, state: UnsafeMutableRawPointer, to result: ReducerResult) {
        arb_extreme(
            observation.values, observation.reasons, result.values[0], result.scenes, observation.scene,
            result.count, sign)
    }

    func finish(state: UnsafeMutableRawPointer, _ result: ReducerResult) {}
}
