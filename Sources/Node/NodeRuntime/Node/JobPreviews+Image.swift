public import Basics
import Engine
public import NodeState
import NodeWork
public import Requests
import Threads

/// Renders preview images of scenes, which maps show as a background.
extension JobPreviews {
    /// Returns a PNG of a request's scenes in its area (`Backdrop`).
    ///
    /// - Throws: `RequestError`, or an error about a scene.
    public func image(of inputs: MosaicRequest) async throws -> [UInt8] {
        try await render(Backdrop.request(like: inputs))
    }

    /// Returns a background image (PNG) for the map of a job's result, or nil if the job has no plan yet.
    public func backdrop(of job: JobView, in area: Area) async throws -> [UInt8]? {
        guard let content = try await node.plans.content(of: job) else { return nil }
        return try await render(Backdrop.request(below: content, in: area))
    }

    private func render(_ wanted: MosaicRequest) async throws -> [UInt8] {
        try await inquire(about: wanted) { stop in
            let (request, plan, sources, _) = try planned(wanted, for: .backdrop, stop)
            return try MemoryAccount.holding(MemoryNeed(plan, png: true).worker, for: "drawing the preview") {
                try Backdrop.png(plan.estimatingAreaStatistics(from: sources), of: request, from: sources)
            }
        }
    }
}
