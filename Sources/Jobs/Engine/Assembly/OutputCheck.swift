import Mosaic

extension RenderPlan {
    /// Finds what would keep the outputs from their folder, before other processes render for them.
    ///
    /// - Parameter inputs: files that no output may replace, besides those that the request names.
    /// - Throws: the sentences of `JobRunner.run` about memory and the folder.
    public func check(output: String, keeping inputs: [String], within limits: MachineLimits) throws {
        _ = try memoryNeed.threads(within: limits)
        let folder = try OutputFolder(output)
        try folder.check(outputNames, keeping: filesRead + inputs)
        try folder.checkRoom(for: TaskEstimate.minOutputBytes(of: self))
    }
}
