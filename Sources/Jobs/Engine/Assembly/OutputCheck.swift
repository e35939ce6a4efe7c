public import Platform

extension RenderPlan {
    /// Checks the memory limit and the output folder, so that a job fails before other processes render it.
    ///
    /// - Parameter inputs: files that no output may replace, besides those that the request names.
    /// - Throws: the same errors about memory and the folder as `JobRunner.run`.
    public func check(output: String, keeping inputs: [String], within limits: MachineLimits) throws {
        _ = try memoryNeed.threads(within: limits)
        let folder = try OutputFolder(output)
        try folder.check(outputNames, keeping: filesRead + inputs)
        try folder.checkFreeSpace(for: TaskEstimate.minOutputBytes(of: self))
    }
}
