import Basics
import Cluster
import Engine
import Foundation
import MapTiles
import NodeState
import NodeWork
import Plans
import Projection
import Render
import Requests
import Threads
import Writers

/// Reads the values of a single pixel, and explains which scene they came from or why they are nodata.
extension MosaicImages {
    /// Returns the values of a job's outputs at a point, or nil if their pixels are not on this node.
    ///
    /// - Throws: an error if the point is outside the mosaic, or the pixels cannot be read.
    func point(longitude: Double, latitude: Double, of job: JobID) throws -> PointAnswer? {
        guard let header = header(job), let loaded = try known(header) else { return nil }
        let plan = loaded.renderPlan.plan
        let shown = plan.outputs
        let sources = pixels(of: header, loaded.renderPlan)
        guard sources.count == shown.count || header.origin?.kind == .partition && !sources.isEmpty,
            !plan.makesTables
        else { return nil }
        return try pool.run { [self] context in
            let (pixel, point) = try Self.pixel(longitude, latitude, plan.grid)
            let values = try shown.indices.map { number in
                var value = Float.nan
                switch sources[number] {
                case .cog(let path): try context.cog(path, plan.grid).read(pixel, level: 0, into: &value)
                case .blobs: try blobs(of: number, loaded, job).read(pixel, level: 0, into: &value)
                case .empty: break
                // Another partition has this output, so no gap has to be explained here.
                case nil: value = 0
                }
                return value
            }
            let digest = header.termState.plan.map { "\($0.hash)" } ?? ""
            let verdicts = self.verdicts(pixel, plan, values) { isQuick in
                try context.probe(digest, plan, from: try scenes.opener(of: loaded), isQuick: isQuick)
            }
            return PointAnswer(
                longitude: longitude, latitude: latitude, column: pixel.x, row: pixel.y,
                crs: "\(plan.grid.crs)", x: point.x, y: point.y,
                task: plan.isSeries ? nil : plan.tasks.first { $0.window.contains(pixel) }?.number,
                isFinished: header.state.outcome.outputs != nil,
                values: sources.keys.sorted().map {
                    Self.value(
                        values[$0], reason: verdicts.found[$0]?.reason, scene: verdicts.found[$0]?.scene,
                        plan, shown, $0)
                },
                doubt: verdicts.doubt)
        }
    }

    /// Returns the pixel at a longitude and latitude, and the point's coordinates in the grid's CRS.
    ///
    /// - Throws: `PointOutside`; `RasterError` when PROJ cannot transform the coordinates.
    private static func pixel(
        _ longitude: Double, _ latitude: Double, _ grid: Grid
    ) throws -> (PixelWindow, point: (x: Double, y: Double)) {
        let transform = try CoordinateTransform(from: .wgs84, to: grid.crs)
        guard let point = transform.point(x: longitude, y: latitude, on: grid),
            let pixel = grid.pixel(at: point)
        else { throw PointOutside(longitude: longitude, latitude: latitude) }
        return (pixel, point)
    }

    /// Explains a pixel of each output from the scenes, with a warning if this node cannot read them.
    ///
    /// With several periods, only the nodata values are explained, within a few seconds. Whole blocks are
    /// rendered only to explain nodata in a single mosaic.
    private func verdicts(
        _ pixel: PixelWindow, _ plan: MosaicPlan, _ values: [Float],
        by makeProbe: (_ isQuick: Bool) throws -> PixelProbe
    ) -> (found: [PixelVerdict?], doubt: String?) {
        var found = [PixelVerdict?](repeating: nil, count: values.count)
        // Only the function could explain its result, and showing a result never runs it.
        guard !plan.hasFunction, !plan.readsSheets, plan.layers.first?.result == nil else {
            return (found, nil)
        }
        var doubt: String?
        let end = scenes.clock.now + Self.timeout
        do {
            let isQuick = plan.isSeries || !values.contains(where: \.isNaN)
            let probe = try makeProbe(isQuick)
            for mosaic in 0..<plan.mosaicCount {
                let outputs = mosaic * plan.layers.count..<(mosaic + 1) * plan.layers.count
                if plan.isSeries, !outputs.contains(where: { values[$0].isNaN }) { continue }
                guard mosaic == 0 || scenes.clock.now < end else { break }
                let verdicts = probe.verdicts(column: pixel.x, row: pixel.y, ofMosaic: mosaic)
                guard verdicts.allSatisfy({ $0.reason != "\(Reason.readFailed)" }) else {
                    doubt =
                        "this node cannot read the scenes, so it does not know which one provided "
                        + "the pixel"
                    continue
                }
                found.replaceSubrange(outputs, with: verdicts)
            }
            return (found, doubt)
        } catch {
            return (found, "\(error)")
        }
    }

    /// The time limit for reading scenes to explain a pixel.
    private static let timeout = Duration.seconds(5)

    /// Describes the value of the output `shown[number]`, with its reason and scene as far as they are known.
    static func value(
        _ value: Float, reason: String?, scene: Int?, _ plan: MosaicPlan, _ shown: [OutputLayer],
        _ number: Int
    ) -> PointAnswer.Value {
        let period = plan.period(ofMosaic: plan.origin(ofOutput: number).mosaic)
        // If a period has only one scene, the value must come from it, so the scene need not be read.
        let onlyScene = value.isNaN || period?.scenes.count != 1 ? nil : period?.scenes[0]
        let scene = (scene ?? onlyScene).map { plan.scenes[$0] }
        let reason = value.isNaN ? reason ?? "unknown" : "\(Reason.valid)"
        let isColour = shown[number].isTrueColour && !value.isNaN
        return PointAnswer.Value(
            index: shown[number].name, title: shown[number].title,
            period: period?.name ?? shown[number].result?.period,
            value: value.isNaN || isColour ? nil : Double(value),
            colour: isColour ? ColourImage.text(value) : nil,
            // A pixel that is valid in the scenes but nodata in the mosaic has not been computed yet.
            reason: value.isNaN && reason == "\(Reason.valid)" ? "notYetMade" : reason, scene: scene?.id,
            date: scene?.acquired.map(PointAnswer.text))
    }

    // MARK: Each scene

    /// The values of the scenes at one pixel, by date.
    struct SceneValues {
        let scenes: [PixelSeries.SceneValue]
        /// The scene that provides each output, or nil if time ran out.
        let chosen: [Int?]?

        var doubt: String? {
            chosen == nil ? "reading took too long; some scenes are missing from the list" : nil
        }
    }

    /// Returns the value of each scene that covers a point, by date. This node reads the scenes.
    ///
    /// - Throws: `PointOutside`; an error when the plan cannot be rendered here.
    func sceneValues(
        longitude: Double, latitude: Double, _ loaded: JobContents.LoadedPlan, _ digest: String
    ) throws -> SceneValues {
        let plan = loaded.renderPlan.plan
        return try pool.run { [scenes] context in
            let (pixel, _) = try Self.pixel(longitude, latitude, plan.grid)
            let probe = try context.probe(digest, plan, from: try scenes.opener(of: loaded), isQuick: true)
            return try Self.sceneValues(at: pixel, of: plan, by: probe, clock: scenes.clock)
        }
    }

    /// Reads a pixel of each scene, for a limited time.
    static func sceneValues(
        at pixel: PixelWindow, of plan: MosaicPlan, by probe: PixelProbe, clock: NodeClock,
        isStopped: () -> Bool = { false }
    ) throws -> SceneValues {
        let end = clock.now + timeout * 3
        var isWhole = true
        let findings = try probe.findings(column: pixel.x, row: pixel.y) {
            isWhole = clock.now < end && !isStopped()
            return isWhole
        }
        // After a timeout, there is no time to compare the scenes either.
        let chosen = isWhole ? probe.verdicts(column: pixel.x, row: pixel.y).map(\.scene) : []
        let inputs = plan.hasTimeFormulas ? plan.withSceneInputsAsOutputs().layers.map(\.name) : nil
        let values = findings.map { finding in
            let scene = plan.scenes[finding.scene]
            let values = finding.verdicts.enumerated().map { number, verdict in
                PixelSeries.SceneValue.Value(
                    index: plan.layers[number].name, value: verdict.value, colour: verdict.colour,
                    reason: verdict.reason,
                    isChosen: isWhole && chosen[number] == finding.scene, input: inputs?[number])
            }
            return PixelSeries.SceneValue(
                scene: scene.id, date: scene.acquired.map(PointAnswer.text), className: finding.className,
                values: values, failure: finding.failure)
        }
        // Scenes without a date come last, in the order of the plan.
        let order = values.indices.sorted {
            (values[$0].date ?? "~", $0) < (values[$1].date ?? "~", $1)
        }
        return SceneValues(scenes: order.map { values[$0] }, chosen: isWhole ? chosen : nil)
    }
}
