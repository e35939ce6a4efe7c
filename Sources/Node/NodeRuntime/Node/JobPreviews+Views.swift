import Basics
import Cluster
import NodeScenes
import NodeState
import NodeWork
import Plans
import Platform
package import Previews
import Render
package import Requests
import Threads
import Transfers

/// What a preview shows.
package enum PreviewContent: Sendable {
    case raster(PreviewRaster, png: [UInt8])
    case pixel(PixelSeries)
}

extension JobPreviews {
    /// Computes a request for a view on this node, without a job.
    ///
    /// - Parameter answer: turns the preview into the response, on the preview's thread and within its
    ///   memory.
    /// - Throws: `PreviewRefusal`; `InquiryFailure`; the errors of a job.
    package func preview<Answer: Sendable>(
        of submitted: MosaicRequest, in view: PreviewView,
        answer: @escaping @Sendable (Preview, PreviewContent) throws -> Answer
    ) async throws -> Answer {
        var request = submitted
        _ = try await node.results.completeIDs(in: &request)
        let locator = node.resources.scenes
        var host = PreviewHost(
            find: locator.services.find, providers: { try locator.fileProviders(of: $0) },
            gapsInLists: { locator.gapsInLists() }, signer: locator.services,
            python: node.resources.functions?.pool)
        host.willRead = { try node.resources.tryInChild(.preview($1), of: $0) }
        let (user, meter) = (CurrentClient.token?.name ?? "", TaskMeter())
        defer { node.shell.post(.previewed(owner: user, .milliseconds(Int(meter.cpuSeconds * 1000)))) }
        return try await inquire(about: request, session: view.session) { [request, host] stop in
            let cache = node.previewCache.take()
            func compute(_ view: PreviewView) throws -> Answer {
                locator.files.forgetStatuses()
                var preview = try Preview(request, view, host: host, cache: cache, stop: stop)
                if let point = view.point {
                    let series = try series(of: &preview, longitude: point[0], latitude: point[1], stop)
                    return try answer(preview, .pixel(series))
                }
                let (raster, png) = try preview.render()
                return try answer(preview, .raster(raster, png: png))
            }
            var view = view
            while true {
                do {
                    return try MemoryAccount.run(.preparation, isStopped: { stop.isSet }) {
                        try meter.measuring { try compute(view) }
                    }
                } catch let shortage as MemoryShortage where shortage.kind != .contended {
                    guard let smaller = view.halved else { throw shortage }
                    view = smaller
                }
            }
        }
    }

    private func series(of preview: inout Preview, longitude: Double, latitude: Double, _ stop: StopSignal)
        throws -> PixelSeries
    {
        let pixel = try preview.pixel(longitude: longitude, latitude: latitude)
        let (plan, outputs) = (preview.job, preview.job.outputs)
        let found = try pixel.probe.map {
            try MosaicImages.sceneValues(at: pixel.window, of: plan, by: $0, clock: node.resources.clock) {
                stop.isSet
            }
        }
        let values = pixel.values.enumerated().map { number, value in
            MosaicImages.value(
                value.value, reason: "\(value.reason)", scene: found?.chosen?[number], plan, outputs, number)
        }
        return PixelSeries(
            longitude: longitude, latitude: latitude, column: pixel.window.x, row: pixel.window.y,
            select: plan.rules.select.rawValue, mosaics: values, scenes: found?.scenes ?? [],
            doubt: found?.doubt)
    }
}
