import Cluster
import Engine
import Foundation
import Mosaic
import Raster

extension MosaicPictures {
    /// What the mosaics show at a place; nil when their pixels are not on this node.
    ///
    /// - Throws: a sentence when the place lies outside them, or the pixels cannot be read.
    func point(longitude: Double, latitude: Double, of job: JobID) throws -> PointAnswer? {
        guard let header = header(job), let known = try known(header) else { return nil }
        let plan = known.engine.plan
        let shown = plan.outputs
        let sources = pixels(of: header, known.engine)
        guard sources.count == shown.count || header.sheet?.isPartition == true && !sources.isEmpty,
            plan.fields == nil
        else { return nil }
        return try pool.run { [self] desk in
            let (pixel, place) = try Self.pixel(longitude, latitude, plan.grid)
            let values = try shown.indices.map { number in
                var value = Float.nan
                switch sources[number] {
                case .cog(let path): try desk.cog(path, plan.grid).read(pixel, level: 0, into: &value)
                case .blobs: try blobs(of: number, known, job).read(pixel, level: 0, into: &value)
                case .empty: break
                // Another partition has this output, so no gap has to be explained here.
                case nil: value = 0
                }
                return value
            }
            let digest = header.reign.plan.map { "\($0.hash)" } ?? ""
            let verdicts = Self.verdicts(pixel, plan, values) { isQuick in
                try desk.probe(digest, plan, from: try scenes.opener(of: known), isQuick: isQuick)
            }
            return PointAnswer(
                longitude: longitude, latitude: latitude, column: pixel.x, row: pixel.y,
                crs: "\(plan.grid.crs)", x: place.x, y: place.y,
                task: plan.periods == nil ? plan.tasks.first { $0.window.contains(pixel) }?.number : nil,
                isFinished: header.state.manifest.outputs != nil,
                values: sources.keys.sorted().map {
                    Self.value(values[$0], verdicts.found[$0], plan, shown, $0)
                },
                doubt: verdicts.doubt)
        }
    }

    /// The pixel of the grid at a place, and where that is in the grid's system.
    ///
    /// - Throws: `PointOutside`; `RasterError` when PROJ knows no way there.
    private static func pixel(
        _ longitude: Double, _ latitude: Double, _ grid: Grid
    ) throws -> (PixelWindow, place: (x: Double, y: Double)) {
        let transform = try CoordinateTransform(from: .wgs84, to: grid.crs)
        guard let place = transform.place(x: longitude, y: latitude, on: grid),
            let pixel = grid.pixel(at: place)
        else { throw PointOutside(longitude: longitude, latitude: latitude) }
        return (pixel, place)
    }

    /// What the scenes say of a pixel, for each output; why not, when they cannot be read from here.
    ///
    /// Of many periods only those without a value are looked at, to say why, and for a few seconds at most.
    /// Whole blocks are rendered only to tell why the one mosaic has no value.
    private static func verdicts(
        _ pixel: PixelWindow, _ plan: MosaicPlan, _ values: [Float],
        by makeProbe: (_ isQuick: Bool) throws -> PixelProbe
    ) -> (found: [PixelVerdict?], doubt: String?) {
        var found = [PixelVerdict?](repeating: nil, count: values.count)
        var doubt: String?
        let end = ContinuousClock.now + timeout
        do {
            let isQuick = plan.periods != nil || !values.contains(where: \.isNaN)
            let probe = try makeProbe(isQuick)
            for mosaic in 0..<plan.mosaicCount {
                let own = mosaic * plan.indices.count..<(mosaic + 1) * plan.indices.count
                if plan.periods != nil, !own.contains(where: { values[$0].isNaN }) { continue }
                guard mosaic == 0 || .now < end else { break }
                let verdicts = probe.verdicts(column: pixel.x, row: pixel.y, ofMosaic: mosaic)
                guard verdicts.allSatisfy({ $0.reason != "\(Reason.readFailed)" }) else {
                    doubt =
                        "this node cannot read the scenes, so it does not know which one provided "
                        + "the pixel"
                    continue
                }
                found.replaceSubrange(own, with: verdicts)
            }
            return (found, doubt)
        } catch {
            return (found, "\(error)")
        }
    }

    /// For so long scenes are read to explain a pixel.
    private static let timeout = Duration.seconds(5)

    private static func value(
        _ value: Float, _ verdict: PixelVerdict?, _ plan: MosaicPlan, _ shown: [SpectralIndex], _ number: Int
    ) -> PointAnswer.Value {
        let period = plan.periods?[plan.origin(ofOutput: number).mosaic]
        // The only scene of a period is known without a look at it.
        let only = value.isNaN || period?.scenes.count != 1 ? nil : period?.scenes[0]
        let scene = (verdict?.scene ?? only).map { plan.scenes[$0] }
        let reason = value.isNaN ? verdict?.reason ?? "unknown" : "\(Reason.valid)"
        let isColour = shown[number].isTrueColour && !value.isNaN
        return PointAnswer.Value(
            index: shown[number].name, title: shown[number].title, period: period?.name,
            value: value.isNaN || isColour ? nil : Double(value),
            colour: isColour ? ColourPicture.text(value) : nil,
            // Scenes say that there is a value, and the mosaic has none yet.
            reason: value.isNaN && reason == "\(Reason.valid)" ? "notYetMade" : reason, scene: scene?.id,
            date: scene?.acquired.map(PointAnswer.text))
    }

    // MARK: Each scene

    /// What each scene of a plan that covers a place says about it, by its date. Read on this node.
    ///
    /// - Throws: `PointOutside`; a sentence when the plan cannot be rendered here.
    func sceneValues(
        longitude: Double, latitude: Double, _ known: JobContents.Known, _ digest: String
    ) throws -> (scenes: [PixelSeries.SceneValue], isWhole: Bool) {
        let plan = known.engine.plan
        return try pool.run { [scenes] desk in
            let (pixel, _) = try Self.pixel(longitude, latitude, plan.grid)
            let probe = try desk.probe(digest, plan, from: try scenes.opener(of: known), isQuick: true)
            let end = ContinuousClock.now + Self.timeout * 3
            var isWhole = true
            let findings = try probe.findings(column: pixel.x, row: pixel.y) {
                isWhole = .now < end
                return isWhole
            }
            // Without the time for each scene there is none to compare them either.
            let chosen = isWhole ? probe.verdicts(column: pixel.x, row: pixel.y).map(\.scene) : []
            let inputs = plan.hasTimeFormulas ? plan.observed().indices.map(\.name) : nil
            let values = findings.map { finding in
                let scene = plan.scenes[finding.scene]
                let values = finding.verdicts.enumerated().map { number, verdict in
                    PixelSeries.SceneValue.Value(
                        index: plan.indices[number].name, value: verdict.value, colour: verdict.colour,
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
            return (order.map { values[$0] }, isWhole)
        }
    }
}
