import Foundation
import Mosaic
import Raster
import Synchronization

/// The second phase of a job: blobs become COGs and PNGs. Blocks are copied as they are; PNG strips are
/// compressed by all threads and written in order.
///
/// The outputs of a series are written in rounds, so that open files and buffers do not grow with the dates.
final class AssemblyPhase: Sendable {
    private let stop: @Sendable () -> Bool
    private let written = Atomic<Int>(0)
    private let expected = Atomic<Int>(0)
    private let state = Mutex(State())
    /// COGs that are written before the phase's own threads begin.
    private let early = DispatchGroup()

    private struct State {
        var drafts: [Draft] = []
        /// The drafts of the round at hand, with their files.
        var round: [(draft: Draft, files: DraftFiles)] = []
        /// Drafts before this one are in the round or through.
        var opened = 0
        /// Those of the round whose COG is begun.
        var begun = 0
        /// By the name of their output.
        var cogs: [String: WrittenFile] = [:]
        var pngs: [String: WrittenFile] = [:]
        /// Of the clip, where a mosaic has parts without a task.
        var clip: ClippedPixels?
        /// Of a job that makes tables; then there are no drafts.
        var tables: FieldTables?
        var failed: (any Error)?
    }

    /// An index's files while they are written.
    private struct Draft: Sendable {
        /// Named as its files are.
        let index: SpectralIndex
        let part: RenderedPart
        /// The index's number in the part.
        let number: Int
        let totals: (counts: ReasonCounts, statistics: PixelStatistics)
        let hasCog: Bool
        let hasPng: Bool

        /// Among the mosaics of many periods an empty one would pass for data; the only one of a job says by
        /// its pixels that there is nothing.
        var isLeftOut: Bool { part.job.plan.periods != nil && totals.counts[.valid] == 0 }

        /// The index's own name, whatever the period.
        var band: SpectralIndex { part.job.plan.indices[number] }
    }

    private struct DraftFiles: Sendable {
        let cog: HashedOutput?
        let png: HashedOutput?
        let spool: SpoolFile
        let strips: StripWriter?
        let blobs: TaskBlobs.Files
    }

    /// Files that a round keeps open, unless a few mosaics need more.
    private static let maxOpen = 400

    /// - Parameter stop: asked often; true ends the phase with `JobCancelled`.
    init(stop: @escaping @Sendable () -> Bool) { self.stop = stop }

    /// Output bytes written so far, and about how many there will be.
    var progress: (written: Int, expected: Int) {
        (written.load(ordering: .relaxed), expected.load(ordering: .relaxed))
    }

    /// Takes a part's indices, and begins their files in `folder`, unpublished, if the first round has room.
    ///
    /// - Parameter partition: limits the files that are written.
    /// - Throws: a sentence when the disk has no room for them.
    func add(_ part: RenderedPart, only partition: OutputPartition? = nil, into folder: OutputFolder) throws {
        if let tables = state.withLock({ $0.tables }) { return tables.add(part) }
        let indices = partition?.indices ?? part.job.plan.indices.indices
        let (hasCog, hasPng) = (
            partition?.hasRasters != false, partition?.hasImages != false && part.job.request.png
        )
        let bytes = Self.bytes(of: part, indices, cog: hasCog, png: hasPng)
        let (written, expected) = progress
        try folder.checkRoom(for: bytes + max(0, expected - written) + (1 << 20))
        self.expected.add(bytes, ordering: .relaxed)
        let rest = try pixelsWithoutTask(in: part.blobs)
        for (number, index) in part.job.plan.outputs.enumerated() where indices.contains(number) {
            let totals = part.blobs.totals(of: number, rest: rest)
            state.withLock {
                $0.drafts.append(
                    Draft(
                        index: index, part: part, number: number, totals: totals, hasCog: hasCog,
                        hasPng: hasPng))
            }
        }
        try fillRound(in: folder)
    }

    /// Begins the files of the drafts that wait, as far as the round has room.
    private func fillRound(in folder: OutputFolder) throws {
        while let draft = state.withLock({ Self.next(&$0) }) {
            guard !draft.isLeftOut else { continue }
            let files = try files(of: draft, folder)
            state.withLock { $0.round.append((draft, files)) }
        }
    }

    private static func next(_ state: inout State) -> Draft? {
        guard state.opened < state.drafts.count else { return nil }
        let draft = state.drafts[state.opened]
        let open = state.round.reduce(0) { $0 + 3 + $1.draft.part.results.count }
        // Each thread needs a COG to write, also where mosaics are large.
        let hasRoom = open + 3 + draft.part.results.count <= maxOpen || state.round.count < 8
        guard hasRoom || state.round.last?.draft.part.blobs === draft.part.blobs else { return nil }
        state.opened += 1
        return draft
    }

    /// Begins the tables of a job that has fields; does nothing for another one.
    func beginTables(of plan: MosaicPlan, in folder: OutputFolder) throws {
        guard let fields = plan.fields else { return }
        let tables = try FieldTables(of: plan, fields, in: folder)
        state.withLock { $0.tables = tables }
    }

    /// Pixels that belong to a mosaic and to none of its tasks.
    private func pixelsWithoutTask(in blobs: TaskBlobs) throws -> Int {
        let (plan, cells) = (blobs.plan, blobs.emptyCells)
        guard let text = plan.rules.clip, !cells.isEmpty else { return cells.reduce(0) { $0 + $1.count } }
        // All parts of a job have the same clip and grid.
        let clip = try state.withLock { $0.clip } ?? ClippedPixels(keptBy: text, on: plan.grid)
        state.withLock { $0.clip = clip }
        return try cells.reduce(0) { sum, cell in
            try goOn()
            return sum + (try clip.count(in: cell))
        }
    }

    private func files(of draft: Draft, _ folder: OutputFolder) throws -> DraftFiles {
        let (index, number, part) = (draft.index, draft.number, draft.part)
        let blobs = try part.blobs.opened()
        let cog = try draft.hasCog ? folder.stream("\(index.name).tif") : nil
        let png = try draft.hasPng ? folder.stream("\(index.name).png") : nil
        let strips = try png.map { png in
            try StripWriter(
                blobs: part.blobs, index: number, file: png.writer,
                palette: index.isTrueColour ? nil : index.palette)
        }
        return DraftFiles(
            cog: cog, png: png, spool: try SpoolFile(in: folder.path), strips: strips, blobs: blobs)
    }

    /// Bytes that the outputs take at most: the blocks and, uncompressed, the palette planes.
    private static func bytes(of part: RenderedPart, _ indices: Range<Int>, cog: Bool, png: Bool) -> Int {
        part.results.reduce(0) { total, result in
            result.blob.layers[indices].reduce(total) { sum, layer in
                let blocks = layer.levels.joined().reduce(0) { $0 + $1.length }
                return sum + (cog ? blocks : 0) + (png ? layer.palette.reduce(0) { $0 + $1.length } : 0)
            }
        }
    }

    /// Writes the COGs of what was added so far, on a thread of its own; `finish` throws what goes wrong.
    func beginCogs() {
        Workers.start("writer", in: early) { [self] in writeCogs() }
    }

    /// Waits for the threads of `beginCogs`.
    func waitForCogs() { early.wait() }

    /// Writes COGs until none is left.
    private func writeCogs() {
        while let (draft, files) = takeCog() {
            do {
                let cog = try writeCog(draft, files)
                state.withLock { $0.cogs[draft.index.name] = cog }
            } catch {
                give(up: error)
            }
        }
    }

    /// Ends the phase.
    ///
    /// - Returns: what `finish` throws: the first reason of all.
    @discardableResult
    func give(up reason: any Error) -> any Error {
        state.withLock { state in
            let first = state.failed ?? reason
            state.failed = first
            return first
        }
    }

    /// Whether the phase ended before its time.
    var hasFailed: Bool { state.withLock { $0.failed != nil } }

    private func takeCog() -> (draft: Draft, files: DraftFiles)? {
        state.withLock { state in
            guard state.failed == nil, state.begun < state.round.count else { return nil }
            defer { state.begun += 1 }
            return state.round[state.begun]
        }
    }

    /// Writes what is left on `threads` threads.
    ///
    /// - Throws: a sentence when the disk is full or a blob is gone; `JobCancelled`.
    func finish(in folder: OutputFolder, threads: Int) throws -> [IndexProduct] {
        if let tables = state.withLock({ $0.tables }) {
            return try tables.finish(threads: threads, goOn: goOn)
        }
        repeat {
            try fillRound(in: folder)
            try finishRound(threads: threads)
        } while state.withLock({ $0.opened < $0.drafts.count })
        return state.withLock { state in
            state.drafts.map { draft in
                let cog = state.cogs[draft.index.name]
                precondition(
                    (cog == nil) == (draft.isLeftOut || !draft.hasCog), "\(draft.index.name) has no COG")
                return IndexProduct(
                    index: draft.index, band: draft.band.name, period: draft.part.job.plan.period,
                    scenes: draft.part.job.plan.scenes, counts: draft.totals.counts,
                    statistics: draft.totals.statistics, cog: cog, png: state.pngs[draft.index.name])
            }
        }
    }

    private func finishRound(threads: Int) throws {
        let round = state.withLock { $0.round }
        // A COG is one thread's work, so all of them come first; whoever finds none left makes strips.
        try Workers.run(max(1, threads)) { [self] _ in
            writeCogs()
            do {
                for (_, files) in round {
                    try goOn()
                    try files.strips?.work { [self] in try advance($0) }
                }
            } catch {
                give(up: error)
            }
        }
        waitForCogs()
        try goOn()
        for (draft, files) in round {
            let png = try files.png?.seal()
            state.withLock { $0.pngs[draft.index.name] = png }
        }
        state.withLock { ($0.round, $0.begun) = ([], 0) }
    }

    /// - Throws: `JobCancelled` when the job is to stop; what went wrong on another thread.
    func goOn() throws {
        if let failed = state.withLock({ $0.failed }) { throw failed }
        if stop() { throw JobCancelled() }
    }

    private func advance(_ bytes: Int) throws {
        try goOn()
        written.add(bytes, ordering: .relaxed)
    }

    private func writeCog(_ draft: Draft, _ files: DraftFiles) throws -> WrittenFile? {
        guard let cog = files.cog else { return nil }
        let (plan, blobs) = (draft.part.job.plan, draft.part.blobs)
        let isTrueColour = draft.band.isTrueColour
        let top =
            try isTrueColour
            ? topLevels(draft, files, as: ColourBlockCoder.self)
            : topLevels(draft, files, as: FloatBlockCoder.self)
        var image = CogImage(
            grid: plan.grid, bandName: draft.band.name, items: ProductMetadata.items(plan, draft.band),
            statistics: draft.totals.statistics, isTrueColour: isTrueColour,
            time: plan.period == nil ? nil : ProductMetadata.times(of: plan.scenes, in: plan.period).first)
        image.colours = ColourScale(draft.band)
        try CogWriter.write(image, to: cog.writer) { level, row, column in
            level < blobs.levelCount
                ? blobs.place(index: draft.number, level: level, row: row, column: column)
                : top[LevelBlock(level: level, row: row, column: column)]
        } progress: { [self] bytes in
            try advance(bytes)
        } remote: {
            blobs.prefetch($0)
        }
        return try cog.seal()
    }

    /// The blocks of the levels that no task holds whole.
    private func topLevels<Coder: BlockCoder>(
        _ draft: Draft, _ files: DraftFiles, as coder: Coder.Type
    ) throws -> [LevelBlock: BlockPlace] {
        let (grid, blobs) = (draft.part.job.plan.grid, draft.part.blobs)
        let layout = CogLayout(columns: grid.columns, rows: grid.rows)
        let remnants = blobs.prefetchRemnants(index: draft.number)
        let top = TopLevels<Coder>(
            layout: layout, firstLevel: blobs.levelCount, isDiscrete: draft.band.isDiscrete,
            spool: files.spool
        ) {
            [self] column, row, target in
            try goOn()
            return try blobs.remnant(
                index: draft.number, column: column, row: row, from: remnants, into: target
            ).map {
                ($0.columns, $0.rows)
            }
        }
        try top.make()
        return top.places
    }
}
