import Basics
import Foundation
import Plans
import Projection
import Requests
import Synchronization
import Writers

/// The second phase of a job, which turns task results (blobs) into COG and PNG files. COG blocks are copied
/// unchanged. PNG strips are compressed by all threads and written in order.
///
/// A time series is written in rounds of a few outputs, which bounds the open files and buffers.
final class AssemblyPhase: Sendable {
    private let stop: @Sendable () -> Bool
    private let written = Atomic<Int>(0)
    private let expected = Atomic<Int>(0)
    private let state = Mutex(State())
    /// Tracks the threads that write COGs while rendering is still in progress.
    private let earlyWriters = DispatchGroup()

    private struct State {
        var drafts: [Draft] = []
        /// The outputs of the current round, with their open files.
        var round: [(draft: Draft, files: DraftFiles)] = []
        /// The number of files that the current round keeps open.
        var openFiles = 0
        /// The index of the first draft that no round has taken yet.
        var nextDraft = 0
        /// The number of outputs in the current round whose COG has been started.
        var startedCogs = 0
        /// The finished files, keyed by output name.
        var cogs: [String: WrittenFile] = [:]
        var pngs: [String: WrittenFile] = [:]
        /// Counts the pixels inside the clip in grid cells that have no task.
        var clip: ClippedPixels?
        /// The tables of a zonal statistics job, which has no drafts.
        var tables: FieldTables?
        var failed: (any Error)?
    }

    /// An output whose files are not finished yet.
    private struct Draft: Sendable {
        /// The output, whose name is the base name of its files.
        let layer: OutputLayer
        let part: RenderedPart
        /// The output's position in the part.
        let number: Int
        let totals: (counts: ReasonCounts, statistics: PixelStatistics)
        let outOfRange: Int
        let hasCog: Bool
        let hasPng: Bool

        /// Empty mosaics of a time series are omitted, because their files would suggest data. A job's only
        /// mosaic is written even if it is empty.
        var isLeftOut: Bool { period != nil && totals.counts[.valid] == 0 }

        /// The output as the plan names it, without the period.
        var band: OutputLayer { part.job.plan.layers[number].variable }

        var period: MosaicPeriod? { part.job.plan.period(of: layer) }
        /// An output needs three files (COG, PNG and spool file), and the blob of each task.
        var fileCount: Int { 3 + part.results.count }
    }

    private struct DraftFiles: Sendable {
        let cog: HashedOutput?
        let png: HashedOutput?
        let spool: SpoolFile
        let strips: StripWriter?
        let blobs: TaskBlobs.Files
    }

    /// The maximum number of open files in a round. It is exceeded if a few mosaics alone need more.
    private static let maxOpenFiles = 400

    /// - Parameter stop: is polled often, and returns true to abort with `JobCancelled`.
    init(stop: @escaping @Sendable () -> Bool) { self.stop = stop }

    /// The output bytes written so far, and the estimated total.
    var progress: (written: Int, expected: Int) {
        (written.load(ordering: .relaxed), expected.load(ordering: .relaxed))
    }

    /// Queues a part's outputs, and creates temporary files for as many as fit in the first round.
    ///
    /// - Parameter partition: limits the files that are written.
    /// - Throws: `EngineError` if the disk has too little free space.
    func add(_ part: RenderedPart, only partition: OutputPartition? = nil, into folder: OutputFolder) throws {
        if let tables = state.withLock({ $0.tables }) { return tables.add(part) }
        let layers = partition?.layers ?? part.job.plan.layers.indices
        let hasCog = partition?.hasRasters != false
        let hasPng = partition?.hasImages != false && part.job.request.png
        let bytes = Self.bytes(of: part, layers, cog: hasCog, png: hasPng)
        let (written, expected) = progress
        try folder.checkFreeSpace(for: bytes + max(0, expected - written) + (1 << 20))
        self.expected.add(bytes, ordering: .relaxed)
        let uncoveredPixels = try pixelsWithoutTask(in: part.blobs)
        for (number, layer) in part.job.plan.outputs.enumerated() where layers.contains(number) {
            var totals = part.blobs.totals(of: number, rest: uncoveredPixels)
            let outOfRange = layer.storage == nil ? 0 : totals.counts[.valid] - totals.statistics.count
            totals.counts[.valid] -= outOfRange
            totals.counts[.undefined] += outOfRange
            state.withLock {
                $0.drafts.append(
                    Draft(
                        layer: layer, part: part, number: number, totals: totals, outOfRange: outOfRange,
                        hasCog: hasCog,
                        hasPng: hasPng))
            }
        }
        try fillRound(in: folder)
    }

    /// Creates the files of queued outputs until the round is full.
    private func fillRound(in folder: OutputFolder) throws {
        while let draft = state.withLock({ Self.next(&$0) }) {
            guard !draft.isLeftOut else { continue }
            let files = try files(of: draft, folder)
            state.withLock {
                $0.round.append((draft, files))
                $0.openFiles += draft.fileCount
            }
        }
    }

    private static func next(_ state: inout State) -> Draft? {
        guard state.nextDraft < state.drafts.count else { return nil }
        let draft = state.drafts[state.nextDraft]
        // Each thread needs a COG to write, also where mosaics are large.
        let hasRoom = state.openFiles + draft.fileCount <= maxOpenFiles || state.round.count < 8
        // The outputs of one mosaic share its open blobs, but a function may have thousands.
        let sharesBlobs = state.round.last?.draft.part.blobs === draft.part.blobs
        guard hasRoom || sharesBlobs && state.round.count < maxOpenFiles / 3 else { return nil }
        state.nextDraft += 1
        return draft
    }

    /// Creates the tables if the job computes zonal statistics.
    func beginTables(of plan: MosaicPlan, in folder: OutputFolder) throws {
        guard case .tables(let planned, _) = plan.result else { return }
        let tables = try FieldTables(of: plan, planned, in: folder)
        state.withLock { $0.tables = tables }
    }

    /// Counts the pixels of a mosaic that no task covers.
    private func pixelsWithoutTask(in blobs: TaskBlobs) throws -> Int {
        let plan = blobs.plan
        let cells = blobs.emptyCells
        guard let text = plan.rules.clip, !cells.isEmpty else { return cells.reduce(0) { $0 + $1.count } }
        // All parts of a job have the same clip and grid.
        let clip = try state.withLock { $0.clip } ?? ClippedPixels(keptBy: text, on: plan.grid)
        state.withLock { $0.clip = clip }
        return try cells.reduce(0) { sum, cell in
            try checkCancellation()
            return sum + (try clip.count(in: cell))
        }
    }

    private func files(of draft: Draft, _ folder: OutputFolder) throws -> DraftFiles {
        let layer = draft.layer
        let number = draft.number
        let part = draft.part
        let blobs = try part.blobs.opened()
        let cog = try draft.hasCog ? folder.stream("\(layer.name).tif") : nil
        let png = try draft.hasPng ? folder.stream("\(layer.name).png") : nil
        let strips = try png.map { png in
            try StripWriter(
                blobs: part.blobs, index: number, file: png.writer,
                palette: layer.isTrueColour ? nil : layer.palette)
        }
        return DraftFiles(
            cog: cog, png: png, spool: try SpoolFile(in: folder.path), strips: strips, blobs: blobs)
    }

    /// Returns an upper bound of the outputs' size: the COG blocks plus the uncompressed PNG pixels.
    private static func bytes(of part: RenderedPart, _ layers: Range<Int>, cog: Bool, png: Bool) -> Int {
        part.results.reduce(0) { total, result in
            result.blob.layers[layers].reduce(total) { sum, layer in
                let blocks = layer.levels.joined().reduce(0) { $0 + $1.length }
                return sum + (cog ? blocks : 0) + (png ? layer.palette.reduce(0) { $0 + $1.length } : 0)
            }
        }
    }

    /// Starts writing the COGs of the parts added so far on a new thread. `finish` throws any error.
    func beginCogs() {
        Workers.start("writer", in: earlyWriters) { [self] in writeCogs() }
    }

    /// Waits for the threads of `beginCogs`.
    func waitForCogs() { earlyWriters.wait() }

    /// Writes COGs until none is left.
    private func writeCogs() {
        while let (draft, files) = takeCog() {
            do {
                let cog = try writeCog(draft, files)
                state.withLock { $0.cogs[draft.layer.name] = cog }
            } catch {
                fail(with: error)
            }
        }
    }

    /// Aborts the phase.
    ///
    /// - Returns: the first error that occurred, which `finish` throws.
    @discardableResult
    func fail(with reason: any Error) -> any Error {
        state.withLock { state in
            let first = state.failed ?? reason
            state.failed = first
            return first
        }
    }

    /// Whether the phase was aborted.
    var hasFailed: Bool { state.withLock { $0.failed != nil } }

    private func takeCog() -> (draft: Draft, files: DraftFiles)? {
        state.withLock { state in
            guard state.failed == nil, state.startedCogs < state.round.count else { return nil }
            defer { state.startedCogs += 1 }
            return state.round[state.startedCogs]
        }
    }

    /// Writes the remaining files on `threads` threads.
    ///
    /// - Throws: an error when the disk is full or a blob is gone; `JobCancelled`.
    func finish(in folder: OutputFolder, threads: Int) throws -> [WrittenOutput] {
        if let tables = state.withLock({ $0.tables }) {
            return try tables.finish(threads: threads, checkCancellation: checkCancellation)
        }
        repeat {
            try fillRound(in: folder)
            try finishRound(threads: threads)
        } while state.withLock({ $0.nextDraft < $0.drafts.count })
        return state.withLock { state in
            state.drafts.map { draft in
                let cog = state.cogs[draft.layer.name]
                precondition(
                    (cog == nil) == (draft.isLeftOut || !draft.hasCog), "\(draft.layer.name) has no COG")
                return WrittenOutput(
                    layer: draft.layer, band: draft.band.name, period: draft.period,
                    scenes: draft.part.job.plan.scenes(of: draft.layer), counts: draft.totals.counts,
                    statistics: draft.totals.statistics, cog: cog, png: state.pngs[draft.layer.name],
                    outOfRange: draft.outOfRange)
            }
        }
    }

    private func finishRound(threads: Int) throws {
        let round = state.withLock { $0.round }
        // Only one thread can write each COG, so COGs come first. Idle threads then compress PNG strips.
        try Workers.run(max(1, threads)) { [self] _ in
            writeCogs()
            do {
                for (_, files) in round {
                    try checkCancellation()
                    try files.strips?.work { [self] in try advance($0) }
                }
            } catch {
                fail(with: error)
            }
        }
        waitForCogs()
        try checkCancellation()
        for (draft, files) in round {
            let png = try files.png?.seal()
            state.withLock { $0.pngs[draft.layer.name] = png }
        }
        state.withLock {
            $0.round = []
            $0.openFiles = 0
            $0.startedCogs = 0
        }
    }

    /// - Throws: `JobCancelled` if the job was cancelled, or the error of another thread.
    func checkCancellation() throws {
        if let failed = state.withLock({ $0.failed }) { throw failed }
        if stop() { throw JobCancelled() }
    }

    private func advance(_ bytes: Int) throws {
        try checkCancellation()
        written.add(bytes, ordering: .relaxed)
    }

    private func writeCog(_ draft: Draft, _ files: DraftFiles) throws -> WrittenFile? {
        guard let cog = files.cog else { return nil }
        let plan = draft.part.job.plan
        let blobs = draft.part.blobs
        let isTrueColour = draft.band.isTrueColour
        let top =
            try isTrueColour
            ? topLevels(draft, files, by: ColourBlockCoder())
            : topLevels(draft, files, by: FloatBlockCoder(storage: draft.band.storage))
        var image = CogImage(
            grid: plan.grid, bandName: draft.band.name,
            items: OutputMetadata.items(plan, draft.band, in: draft.period),
            statistics: draft.totals.statistics, isTrueColour: isTrueColour,
            time: draft.period.flatMap { OutputMetadata.times(of: plan.scenes, in: $0).first })
        image.colours = ColourScale(draft.band)
        image.storage = draft.band.storage
        image.unit = draft.band.unit
        image.classes = draft.band.legend.map { member, _, colour in
            (member.value, member.name ?? "\(member.value)", [colour.red, colour.green, colour.blue])
        }
        // Only checksums prove that other nodes hash the bytes that are written here.
        let rest = cog.hasChecksums ? blobs.blocksHashedElsewhere(index: draft.number) : nil
        try CogWriter.write(image, to: cog.writer, firstLevel: rest == nil ? 0 : blobs.levelCount) {
            level, row, column in
            level < blobs.levelCount
                ? blobs.blockLocation(index: draft.number, level: level, row: row, column: column)
                : top[LevelBlock(level: level, row: row, column: column)]
        } progress: { [self] bytes in
            try advance(bytes)
        } remote: {
            blobs.prefetch($0)
        }
        if let rest {
            cog.leaveHash(to: rest.hash)
            try SegmentWriter.write(
                rest.ranges, to: cog, memory: rest.memory, copy: blobs.copy, progress: advance)
        }
        return try cog.seal(checkCancellation: checkCancellation)
    }

    /// Builds the overview levels whose blocks span several tasks.
    private func topLevels<Coder: BlockCoder>(
        _ draft: Draft, _ files: DraftFiles, by coder: Coder
    ) throws -> [LevelBlock: BlockLocation] {
        let grid = draft.part.job.plan.grid
        let blobs = draft.part.blobs
        let layout = CogLayout(columns: grid.columns, rows: grid.rows)
        let remnants = blobs.prefetchRemnants(index: draft.number)
        let top = TopLevels(
            coder: coder, layout: layout, firstLevel: blobs.levelCount, isDiscrete: draft.band.isDiscrete,
            spool: files.spool
        ) {
            [self] column, row, target in
            try checkCancellation()
            return try blobs.remnant(
                index: draft.number, column: column, row: row, from: remnants, into: target
            ).map {
                ($0.columns, $0.rows)
            }
        }
        try top.make()
        return top.locations
    }
}
