import Blobs
import Mosaic
import Raster
import Synchronization

/// The tables of a job, one for each index: `ndvi.csv` with a row for each period and field.
///
/// Rows are made period by period and field by field while the tasks' records flow past, so that neither
/// fields nor dates take memory. Tasks add up in the order of the plan: equal plans give equal bytes.
final class FieldTables: Sendable {
    private let files: [(index: SpectralIndex, file: HashedOutput)]
    /// In the order of the job's periods, for each index by its name.
    private let mosaics = Mutex<[String: [Mosaic]]>([:])
    private let fields: FieldOutlines
    private let written = Mutex<[IndexProduct]>([])

    /// The periods of an index that one part of the job has rendered.
    private struct Mosaic: Sendable {
        let part: RenderedPart
        /// The index's number in the part.
        let index: Int
    }

    /// What a table's first line says.
    static let header =
        "field,from,to,scenes,valid,mean,std,min,max,p10,p25,p50,p75,p90,masked,no_data,no_scene\n"

    /// Begins the files in `folder`, unpublished.
    init(of indices: [SpectralIndex], _ fields: FieldOutlines, in folder: OutputFolder) throws {
        self.fields = fields
        files = try indices.map { ($0, try folder.stream("\($0.name).csv")) }
    }

    /// Takes the next period of some indices.
    func add(_ part: RenderedPart) {
        mosaics.withLock { mosaics in
            for (number, index) in part.job.plan.indices.enumerated() {
                mosaics[index.name, default: []].append(Mosaic(part: part, index: number))
            }
        }
    }

    /// Writes the tables, each on a thread of its own.
    ///
    /// - Parameter goOn: asked often; throws when the job is to stop.
    func finish(threads: Int, goOn: @escaping @Sendable () throws -> Void) throws -> [IndexProduct] {
        let next = Mutex(0)
        try Workers.run(max(1, min(threads, files.count))) { [self] _ in
            while true {
                let number = next.withLock { next in
                    defer { next += 1 }
                    return next
                }
                guard number < files.count else { return }
                let product = try write(files[number].index, to: files[number].file, goOn)
                written.withLock { $0.append(product) }
            }
        }
        return written.withLock { $0 }
    }

    private func write(
        _ index: SpectralIndex, to file: HashedOutput, _ goOn: () throws -> Void
    ) throws -> IndexProduct {
        var text = Array(Self.header.utf8)
        let names = fields.names.map(TableCell.text)
        var counts = [Double](repeating: 0, count: Reason.allCases.count)
        for mosaic in mosaics.withLock({ $0[index.name, default: []] }) {
            let plan = mosaic.part.job.plan
            let days = plan.days(ofMosaic: 0)
            var records = try FieldRecords(mosaic.part, index: mosaic.index)
            for field in 0..<fields.count {
                let sum = try records.next(field)
                let row = FieldRow(
                    sum, area: fields.areas[field],
                    scenes: plan.sceneCount(ofMosaic: 0, in: fields.window(of: field)))
                row.write(names[field], days, to: &text)
                for (reason, pixels) in row.pixels { counts[Int(reason.rawValue)] += pixels }
                guard text.count > 1 << 18 else { continue }
                try goOn()
                try text.withUnsafeBytes { try file.writer.append($0) }
                text.removeAll(keepingCapacity: true)
            }
        }
        try text.withUnsafeBytes { try file.writer.append($0) }
        var total = ReasonCounts()
        for reason in Reason.allCases { total[reason] = Int(counts[Int(reason.rawValue)].rounded()) }
        return IndexProduct(
            index: index, band: index.name, period: nil, scenes: [], counts: total, statistics: .none,
            cog: nil,
            png: nil, table: try file.seal())
    }
}

/// The records of one index and period, field by field: each task's are read from its blob as they are
/// wanted.
struct FieldRecords {
    private let blobs: TaskBlobs
    private let open: TaskBlobs.Files
    private let fields: FieldOutlines
    private var tasks: [TaskRecords]
    /// Tasks by the field that they have next, in the order of the plan.
    private var waiting: [Int: [Int]] = [:]

    /// The records of a task that were not read yet.
    private struct TaskRecords {
        /// The numbers of its fields, the next one last.
        var fields: [Int]
        var rest: Blob.Part
        /// Bytes that were read already, from `place` on.
        var buffer: [UInt8] = []
        var place = 0
    }

    /// Bytes of all tasks that are read at once, about.
    private static let readAhead = 32 << 20

    init(_ part: RenderedPart, index: Int) throws {
        let plan = part.job.plan
        guard let fields = plan.fields else { preconditionFailure("a mosaic has no records of fields") }
        (blobs, open, self.fields) = (part.blobs, try part.blobs.opened(), fields)
        tasks = plan.tasks.map { task in
            TaskRecords(
                fields: fields.fields(in: task.window).reversed(),
                rest: part.blobs.blob(task.number).fields[index])
        }
        for number in tasks.indices { wait(number) }
    }

    private mutating func wait(_ task: Int) {
        if let next = tasks[task].fields.last { waiting[next, default: []].append(task) }
    }

    /// The sum of a field's records; each field is asked for once, in ascending order.
    ///
    /// - Throws: `EngineError` when a blob is damaged.
    mutating func next(_ field: Int) throws -> FieldSum {
        var sum = FieldSum()
        for task in (waiting.removeValue(forKey: field) ?? []).sorted() {
            let record = try take(FieldRecord.byteCount, of: task) { FieldRecord($0) }
            let isSound = try take(record.length, of: task) { sum.add(record, $0) }
            guard isSound else { throw blobs.damaged(task) }
            tasks[task].fields.removeLast()
            wait(task)
        }
        return sum
    }

    /// Hands the next bytes of a task to `body`.
    private mutating func take<T>(
        _ count: Int, of task: Int, _ body: (UnsafeRawBufferPointer) throws -> T
    ) throws -> T {
        if tasks[task].buffer.count - tasks[task].place < count { try fill(task, count) }
        let place = tasks[task].place
        tasks[task].place += count
        return try tasks[task].buffer.withUnsafeBytes {
            try body(UnsafeRawBufferPointer(rebasing: $0[place..<place + count]))
        }
    }

    private mutating func fill(_ task: Int, _ count: Int) throws {
        let records = tasks[task]
        let kept = records.buffer[records.place...]
        let usual = max(1 << 12, min(1 << 18, Self.readAhead / tasks.count))
        let length = min(records.rest.length, max(count - kept.count, usual))
        guard kept.count + length >= count else { throw blobs.damaged(task) }
        var (part, rest) = (records.rest, records.rest)
        part.length = length
        let buffer = Array(kept) + (try blobs.bytes(part, of: task))
        (tasks[task].buffer, tasks[task].place) = (buffer, 0)
        (rest.offset, rest.length) = (part.offset + length, rest.length - length)
        tasks[task].rest = rest
    }
}
