package import Basics
import Plans
import Projection
package import Render
package import Requests
import Synchronization
import Writers

/// The values of all outputs and periods of a job at one pixel.
package struct PreviewPixel {
    package let window: PixelWindow
    /// One entry for each of `MosaicPlan.outputs`. A colour is packed as `MosaicPixels` does it.
    package let values: [(value: Float, reason: Reason)]
    /// Explains the pixel by its scenes. It is nil for a series and a function, whose periods do that.
    package let probe: PixelProbe?
}

extension Preview {
    /// Computes the pixel at a point at full resolution.
    ///
    /// - Throws: `PreviewRefusal` if the job has no such pixel.
    package mutating func pixel(longitude: Double, latitude: Double) throws -> PreviewPixel {
        let transform = try CoordinateTransform(from: .wgs84, to: job.grid.crs)
        guard let pixel = transform.point(x: longitude, y: latitude, on: job.grid).flatMap(job.grid.pixel),
            case var all = job.restricted(to: pixel, period: nil), !all.tasks.isEmpty
        else { throw PreviewRefusal.nothingInView("no scene of the job covers \(longitude), \(latitude)") }
        if !job.pendingStages.isEmpty {
            if job.isSeries {
                all = job.restricted(to: pixel, period: choice.period)
                guard !all.tasks.isEmpty else { throw PreviewRefusal.outside }
                approximations.append(
                    "Only the period in view is computed, because each needs its own area statistics.")
            }
            all.rules.areaValues = try visiblePlan(of: job).0.rules.areaValues
        }
        let plan = all.reading(try all.affordableScenes(maxSamples: PreviewLimits.maxSamples))
        noteThinning(of: all, to: plan)
        dates = plan.dates

        let mosaics = plan.mosaicsOfTasks
        let values = Mutex(plan.outputs.map { _ in (value: Float.nan, reason: Reason.outside) })
        let failures = try renderer.run(plan) { task, block in
            guard block.window.contains(pixel) else { return }
            let offset = (pixel.y - block.window.y) * block.window.width + pixel.x - block.window.x
            let layer = plan.layers[block.layer]
            let planes = (0..<layer.planeCount).map { block.values[$0 * block.window.count + offset] }
            let value =
                layer.isTrueColour
                ? ColourImage.packed(
                    ColourScale(layer).pixel(planes[0], planes[1], planes[2]),
                    isStretched: layer.isStretched == true)
                : planes[0]
            var reason = Reason(rawValue: block.reasons[offset]) ?? .undefined
            // The value does not fit into an integer type.
            if reason == .valid, planes[0].isNaN { reason = .undefined }
            let output = mosaics[task] * plan.layers.count + block.layer
            values.withLock { $0[output] = (value, reason) }
        }
        if let failure = failures.first { approximations.append("Some values are missing: \(failure).") }
        let probe =
            plan.isSeries || plan.hasFunction
            ? nil
            : try PixelProbe(plan: plan, sources: renderer.sources, isQuick: true, cache: renderer.blocks)
        return PreviewPixel(window: pixel, values: values.withLock { $0 }, probe: probe)
    }
}
