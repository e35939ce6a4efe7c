import CKernels
import Mosaic
import Synchronization

/// A scene of a task.
struct SceneEntry: Sendable {
    /// Its place in the plan.
    let number: Int
    /// Its place in the task, from 1.
    let local: UInt16
    /// Its place in the series, from 0: scenes of one pass may share it.
    let date: Int
    /// Seconds since 1970; NaN where the scene does not tell.
    let time: Double
}

/// The values of all dates at some pixels of a block, for a `SeriesReducer` or for formulas over time.
///
/// `@unchecked` stands for its rule: each date is written by one thread, and read when all are through.
final class SeriesStack: @unchecked Sendable {
    /// Of the block.
    let pixels: Range<Int>
    private let memory: StackMemory
    private let start: Int
    private let choice: SceneChoice
    private let clamp: ClampRule
    /// Planes of a date: those of the choice, then the reflectances where the reducer compares them.
    private let planes: Int
    /// The first scene of each date that has given values.
    private let entries: Mutex<[SceneEntry?]>

    /// - Parameter start: the first of its `floats` in `memory`.
    init(
        of choice: SceneChoice, planes: Int, dates: Int, pixels: Range<Int>,
        clamp: ClampRule, in memory: StackMemory, at start: Int
    ) {
        (self.choice, self.planes, self.pixels) = (choice, planes, pixels)
        (self.clamp, self.memory, self.start) = (clamp, memory, start)
        entries = Mutex([SceneEntry?](repeating: nil, count: dates))
        precondition(start + Self.floats(planes: planes * dates, pixels: pixels.count) <= memory.count)
    }

    /// What so many planes take. They lie an odd number of cache lines apart: at a power of two, the same
    /// pixel of all dates would compete for one place in the processor's caches.
    static func floats(planes: Int, pixels: Int) -> Int { planes * 16 * ((pixels + 15) / 16 | 1) }

    private func plane(_ number: Int, of date: Int) -> UnsafeMutablePointer<Float> {
        memory.floats + start + Self.floats(planes: date * planes + number, pixels: pixels.count)
    }

    /// Where the only plane of a date is kept, if that has all `count` pixels of the block and no values yet.
    func destination(of entry: SceneEntry, count: Int) -> UnsafeMutablePointer<Float>? {
        let isFree = planes == 1 && pixels.count == count && entries.withLock { $0[entry.date] == nil }
        return isFree ? plane(0, of: entry.date) : nil
    }

    /// Keeps a scene's values.
    ///
    /// - Parameter count: pixels of the block.
    func add(_ scene: SceneValues, of entry: SceneEntry, count: Int) {
        let (first, own) = (pixels.lowerBound, plane(0, of: entry.date))
        let isNew = entries.withLock { entries in
            defer { entries[entry.date] = entries[entry.date] ?? entry }
            return entries[entry.date] == nil
        }
        guard isNew else {
            return arb_first(scene.values + first, scene.reasons + first, own, nil, 0, pixels.count)
        }
        guard scene.values != UnsafePointer(own) else { return }
        arb_blank(scene.values + first, scene.reasons + first, own, pixels.count)
        let depth = choice.planes.count
        for number in 1..<depth {
            plane(number, of: entry.date).update(
                from: scene.values + number * count + first, count: pixels.count)
        }
        for (number, band) in zip(depth..<planes, scene.bands) {
            arb_reflectance(
                band.samples + first, Float(band.radiometry.offset), Float(band.radiometry.scale),
                band.radiometry.least(clamp), plane(number, of: entry.date), pixels.count)
        }
    }

    /// The plane of each date from a pixel of the block on; nil for a date without values.
    func series(from pixel: Int) -> [UnsafePointer<Float>?] {
        entries.withLock { $0 }.map {
            $0.map { UnsafePointer(plane(0, of: $0.date) + pixel - pixels.lowerBound) }
        }
    }

    /// Reduces some of its pixels. Where a scene is picked, the planes that follow the first come from it.
    ///
    /// - Parameter result: of those pixels, with all planes of the choice.
    func reduce(_ part: Range<Int>, by reducer: any SeriesReducer, into result: ReducerResult) {
        let known = entries.withLock { $0.compactMap(\.self) }
        guard !known.isEmpty else { return }
        let (first, depth) = (part.lowerBound - pixels.lowerBound, choice.planes.count)
        func planes(_ numbers: Range<Int>) -> [UnsafePointer<Float>?] {
            known.flatMap { entry in
                numbers.lazy.map { UnsafePointer(self.plane($0, of: entry.date) + first) }
            }
        }
        let series = PixelSeries(
            values: planes(0..<1), dates: known.map(\.time), bands: planes(depth..<self.planes))
        let scratch = UnsafeMutableRawPointer.allocate(
            byteCount: reducer.scratchBytes(dates: known.count, bands: self.planes - depth), alignment: 64)
        defer { scratch.deallocate() }
        reducer.reduce(series, scratch: scratch, into: result)
        guard reducer.isOneScene, let scenes = result.scenes else { return }
        for pixel in 0..<part.count where scenes[pixel] > 0 {
            let entry = known[Int(scenes[pixel]) - 1]
            scenes[pixel] = entry.local
            for number in 1..<depth {
                result.values[number][pixel] = plane(number, of: entry.date)[first + pixel]
            }
        }
    }
}
