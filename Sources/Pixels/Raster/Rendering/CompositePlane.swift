import CKernels
import Mosaic
import Synchronization

/// What one choice takes for a block while scenes are laid over each other: it keeps the reasons and counts,
/// and hands the values to the plan's `Reducer`.
///
/// `@unchecked` stands for its rule: a running reducer gets scenes from one thread at a time, in plan order.
/// For series any thread may add one at any time, since order changes neither a reason nor a count.
final class CompositePlane: @unchecked Sendable {
    /// Floats, NaN where no scene gave a value yet: a plane for each output of the reducer, or behind the
    /// plane that decides those that follow it.
    private let values: UnsafeMutablePointer<Float>
    /// `Reason` of each pixel; the worst that was met while no scene gives a value.
    private let reasons: UnsafeMutablePointer<UInt8>
    /// As `ReducerResult.scenes`, with task-local scene numbers.
    private let scenes: UnsafeMutablePointer<UInt16>?
    private let state: UnsafeMutableRawBufferPointer?
    private let reducer: any Reducer
    private let pool: BufferPool
    private let count: Int
    /// Planes of values.
    private let depth: Int
    private let hasProvenance: Bool
    private let merging = Mutex(())
    /// Of the sweep at hand, for a reducer of series.
    var stack: SeriesStack?

    /// - Parameters:
    ///   - planes: of the choice; more than one only where the reducer picks a scene.
    ///   - pool: where its memory comes from.
    init(_ reducer: any Reducer, planes: Int, count: Int, provenance: Bool, from pool: BufferPool) {
        precondition(planes == 1 || reducer.isOneScene, "\(reducer.name) of \(planes) planes")
        (self.reducer, self.pool, self.count, hasProvenance) = (reducer, pool, count, provenance)
        depth = max(planes, reducer.outputs.count)
        values = pool.plane(count: depth * count)
        reasons = pool.plane(count: count)
        values.initialize(repeating: .nan, count: depth * count)
        reasons.initialize(repeating: Reason.outside.rawValue, count: count)
        let isNeeded = reducer.isStacked ? reducer.isOneScene : planes > 1 || !reducer.isOneScene
        scenes = provenance || isNeeded ? pool.plane(count: count) : nil
        scenes?.initialize(repeating: 0, count: count)
        state =
            if case .running(let running) = reducer.method { pool.take(running.stateBytes * count) } else {
                nil
            }
        state?.initializeMemory(as: UInt8.self, repeating: 0)
    }

    /// The reasons so far, where a pixel with a value needs no further scene; else nil.
    var settled: UnsafePointer<UInt8>? { reducer.pick == .first ? UnsafePointer(reasons) : nil }

    /// Whether no further scene can change a pixel.
    var isDone: Bool { settled.map { arb_any_open(nil, nil, nil, $0, count) == 0 } ?? false }

    /// Lays a scene's values and reasons over what is there.
    func add(_ scene: SceneValues, of entry: SceneEntry) {
        switch reducer.method {
        case .series, .formulas: stack?.add(scene, of: entry, count: count)
        case .running(let running):
            let observation = Observation(
                values: scene.values, reasons: scene.reasons, scene: entry.local, date: entry.time)
            running.add(observation, state: state!.baseAddress!, to: result(of: 0..<count))
            for plane in 1..<depth where reducer.isOneScene {
                arb_follow(scene.values + plane * count, scenes, entry.local, values + plane * count, count)
            }
        }
        add(reasons: scene.reasons)
    }

    /// Lays a scene's reasons over what is there. They count where no scene gives a value; pixels that a
    /// scene might have decided and could not be read for are marked, never filled by another.
    func add(reasons given: UnsafePointer<UInt8>) {
        let pixels = stack?.pixels ?? 0..<count
        let first = pixels.lowerBound
        merging.withLock { _ in
            arb_merge_reasons(given + first, reasons + first, pixels.count, reducer.pick == .first ? 1 : 0)
            if !reducer.isOneScene, let scenes { arb_count(given + first, scenes + first, pixels.count) }
        }
    }

    /// Reduces the series of some pixels of the sweep at hand, once all scenes were added.
    func reduce(_ pixels: Range<Int>) {
        if case .series(let series) = reducer.method {
            stack?.reduce(pixels, by: series, into: result(of: pixels))
        }
    }

    private func result(of pixels: Range<Int>) -> ReducerResult {
        ReducerResult(
            count: pixels.count, values: (0..<depth).map { values + $0 * count + pixels.lowerBound },
            scenes: scenes.map { $0 + pixels.lowerBound })
    }

    /// Ends the reduction, and gives up its memory to the result.
    func finish() -> FinishedPlane {
        if case .running(let running) = reducer.method, let state {
            running.finish(state: state.baseAddress!, result(of: 0..<count))
            pool.give(state)
        }
        for plane in 0..<depth { arb_blank(values + plane * count, reasons, values + plane * count, count) }
        if let scenes, hasProvenance {
            for pixel in 0..<count where reasons[pixel] != Reason.valid.rawValue { scenes[pixel] = 0 }
        } else if let scenes {
            pool.give(scenes, count: count)
        }
        return FinishedPlane(
            values: values, depth: depth, reasons: reasons, scenes: hasProvenance ? scenes : nil,
            count: count, pool: pool)
    }
}
