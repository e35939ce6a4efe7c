import Basics
import Engine
import Files
import Formats
import Foundation
import Plans
import Platform
import Projection
import Requests
import Threads

// Lowers the cost of a preview's plan, by reading overviews and fewer dates.
extension MosaicPlan {
    /// The scenes that the tasks read, in plan order.
    var scenesOfTasks: [Int] { Set(tasks.flatMap(\.scenes)).sorted() }

    /// The days of the scenes that the tasks read, in chronological order.
    var dates: [String] { Set(scenesOfTasks.compactMap { scenes[$0].acquired.map(Timestamp.day) }).sorted() }

    /// Replaces the bands and masks of some scenes, and the layers, with the overviews that suit the grid.
    mutating func useOverviews(
        of numbers: [Int], from sources: any SourceOpener, cache: PreviewCache, stop: StopSignal
    ) throws {
        let plan = self
        let blocks = cache.blocks(for: self)
        let layers = Array((rules.auxiliaryLayers ?? [:]).values)
        let bands = Array(
            Set(
                numbers.flatMap {
                    Array(scenes[$0].bands.values) + [scenes[$0].classification].compactMap(\.self)
                } + layers))
        let threads = ServerReads.shared.connections(for: bands.map(\.file.address)) ?? cache.limits.threads
        let halved = bands.parallelMap(threads: threads) { band -> Band in
            // A file that cannot be opened is reported when the tasks read it.
            guard !stop.isSet, band.method != .sum, let ratio = try? plan.pixelRatio(to: band.grid),
                ratio >= 1.9,
                let available = try? cache.halvings.value(
                    for: band,
                    compute: {
                        try SourceReader(cache: blocks, sources: sources, grid: plan.grid) { [] }
                            .approximateHalvings(of: band)
                    }), available.times > 0
            else { return band }
            var overview = band.halved(min(available.times, Int(log2(ratio / 0.95))), by: available.by)
            overview.tiling = nil
            return overview
        }
        guard !stop.isSet else { throw JobCancelled() }
        let overviews = Dictionary(uniqueKeysWithValues: zip(bands, halved))
        for number in numbers {
            scenes[number].bands = scenes[number].bands.mapValues { overviews[$0] ?? $0 }
            scenes[number].classification = scenes[number].classification.map { overviews[$0] ?? $0 }
        }
        rules.auxiliaryLayers = rules.auxiliaryLayers?.mapValues { overviews[$0] ?? $0 }
        rules.averaging = .samples
    }

    /// Returns the width of the plan's pixels in those of a source.
    private func pixelRatio(to source: Grid) throws -> Double {
        guard source.crs != grid.crs else { return grid.pixelWidth / source.pixelWidth }
        let pixel = grid.bounds(of: PixelWindow(x: grid.columns / 2, y: grid.rows / 2, width: 1, height: 1))
        let size = try CoordinateTransform(from: grid.crs, to: source.crs).bounds(of: pixel).size
        return size.isFinite ? (size / source.pixelWidth / source.pixelHeight).squareRoot() : 1
    }

    /// Returns the scenes of the tasks that a preview can afford.
    ///
    /// - Parameter maxSamples: the most source samples to decode.
    /// - Throws: `PreviewRefusal` if a single date costs too much.
    func affordableScenes(maxSamples: Int, maxDates: Int = .max) throws -> Set<Int> {
        var input = self
        input.layers = renderedLayers
        let (numbers, names, timeline) = (scenesOfTasks, input.usedBands, input.timeline)
        let visible = grid.bounds(of: .around(tasks.map(\.window)))
        let candidates = numbers.map { number in
            let (scene, extent) = (scenes[number], extents[number])
            let cell = exp2(log2(extent.right - extent.left).rounded() - 2)
            let location = [extent.centre.x, extent.centre.y].map { ($0 / cell).rounded() }
            let brackets = timeline.brackets.map { bracket in
                scene.acquired.map { timeline.holds($0, in: bracket) } == true
            }
            let fraction = extent.intersection(visible).size / extent.size
            return DateThinning.Candidate(
                group: "\(location) \(scene.bands.keys.sorted()) \(brackets)",
                date: scene.acquired.map(Timestamp.day) ?? scene.id,
                cost: bandsRead(of: scene, named: names).reduce(0) { $0 + $1.samples(toRead: fraction) })
        }
        let thinning = DateThinning(candidates, keepsFirst: input.stopsEarly && !isSeries && !hasFunction)
        guard let kept = thinning.fitting(Double(maxSamples), maxDates: maxDates) else {
            throw PreviewRefusal.tooCostly(
                "the view needs more than \(maxSamples / 1_000_000) million source pixels for a single date")
        }
        return Set(kept.map { numbers[$0] })
    }

    /// Returns the plan whose tasks read only these scenes.
    func reading(_ kept: Set<Int>) -> MosaicPlan {
        var plan = self
        for number in tasks.indices { plan.tasks[number].scenes.removeAll { !kept.contains($0) } }
        return plan
    }
}

extension Band {
    /// Estimates the samples that are decoded for a square with this fraction of the band's area.
    fileprivate func samples(toRead fraction: Double) -> Double {
        let all = Double(grid.window.count)
        let side = (all * fraction).squareRoot() + Double(file.blocks?.columns ?? chunks?.columns ?? 256)
        return min(all, side * side)
    }
}
