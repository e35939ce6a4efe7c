/// How many scenes have a value.
struct Count: RunningReducer {
    let name = "count"
    let outputs = [ReducerOutput("count", unit: .count)]
    let stateBytes = 0

    func add(_ observation: Observation, state: UnsafeMutableRawPointer, to result: ReducerResult) {}

    func finish(state: UnsafeMutableRawPointer, _ result: ReducerResult) {
        let (counts, values) = (result.scenes!, result.values[0])
        for pixel in 0..<result.count { values[pixel] = Float(counts[pixel]) }
    }
}
