import CKernels

/// The value of the first scene that has one. `last`, `newest` and `least-cloud` are this over another order.
struct First: RunningReducer {
    let name = "first"
    let pick: ScenePick? = .first
    let stateBytes = 0

    func add(_ observation: Observation, state: UnsafeMutableRawPointer, to result: ReducerResult) {
        arb_first(
            observation.values, observation.reasons, result.values[0], result.scenes, observation.scene,
            result.count)
    }

    func finish(state: UnsafeMutableRawPointer, _ result: ReducerResult) {}
}
