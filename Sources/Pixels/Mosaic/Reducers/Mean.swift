import CKernels

/// The arithmetic mean, summed in float64 in the order of the scenes.
struct Mean: RunningReducer {
    let name = "mean"
    let stateBytes = MemoryLayout<Double>.stride

    func add(_ observation: Observation, state: UnsafeMutableRawPointer, to result: ReducerResult) {
        let sums = state.assumingMemoryBound(to: Double.self)
        arb_accumulate(observation.values, observation.reasons, sums, result.count)
    }

    func finish(state: UnsafeMutableRawPointer, _ result: ReducerResult) {
        let (sums, counts, means) = (
            state.assumingMemoryBound(to: Double.self), result.scenes!, result.values[0]
        )
        for pixel in 0..<result.count { means[pixel] = Float(sums[pixel] / Double(counts[pixel])) }
    }
}
