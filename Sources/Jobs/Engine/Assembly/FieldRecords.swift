import Mosaic
import Raster

/// The records of one index and period, field by field: each task's are read from its blob as they are
/// wanted.
struct FieldRecords {
    private let blobs: TaskBlobs
    private let rules: AreaRules?
    /// Bytes of a task that are read at once, about.
    private let usual: Int
    private var tasks: [TaskRecords]
    /// Each task with the field that it has next, in descending order.
    private var waiting: [(field: Int, task: Int)] = []

    /// The records of a task that were not read yet.
    private struct TaskRecords {
        /// The numbers of its fields, the next one last.
        var fields: [Int]
        let window: PixelWindow
        var rest: Blob.Part
        /// Bytes that were read already, from `place` on.
        var buffer: [UInt8] = []
        var place = 0
    }

    /// Bytes of all tasks that are read at once, about.
    private static let readAhead = 32 << 20

    /// - Parameters:
    ///   - others: how many such are read side by side.
    ///   - fields: caches the fields of each place for the records of further periods.
    init(_ part: RenderedPart, index: Int, beside others: Int = 1, fields: inout [TaskPlace: [Int]]) {
        let plan = part.job.plan
        (blobs, rules) = (part.blobs, plan.rules.areas)
        usual = max(1 << 12, min(1 << 18, Self.readAhead / max(1, plan.tasks.count * others)))
        tasks = plan.tasks.map { task in
            let zone = task.zone.flatMap { plan.zones?[$0] }
            let own =
                fields[TaskPlace(task)]
                ?? ((zone?.fields ?? plan.fields)?.fields(in: task.window) ?? []).reversed().map {
                    zone?.rows[$0] ?? $0
                }
            fields[TaskPlace(task)] = own
            return TaskRecords(
                fields: own, window: task.window,
                rest: part.blobs.blob(task.number).fields[index])
        }
        waiting = tasks.enumerated().compactMap { task, own in own.fields.last.map { ($0, task) } }
        waiting.sort { $0 > $1 }
    }

    private mutating func wait(_ task: Int) {
        guard let field = tasks[task].fields.last else { return }
        var (low, high) = (0, waiting.count)
        while low < high {
            let middle = (low + high) / 2
            if waiting[middle] > (field, task) { low = middle + 1 } else { high = middle }
        }
        waiting.insert((field, task), at: low)
    }

    private mutating func takeTask(of field: Int) -> Int? {
        waiting.last?.field == field ? waiting.removeLast().task : nil
    }

    /// The tasks that have records of a field, in the order of the plan; each field is asked for once, in
    /// ascending order, and `finish` follows for each task.
    mutating func tasks(of field: Int) -> [(number: Int, window: PixelWindow)] {
        var found: [(number: Int, window: PixelWindow)] = []
        while let task = takeTask(of: field) { found.append((task, tasks[task].window)) }
        return found
    }

    /// A task's record of the field at hand is read.
    mutating func finish(_ task: Int) {
        tasks[task].fields.removeLast()
        if tasks[task].fields.isEmpty { (tasks[task].buffer, tasks[task].place) = ([], 0) }
        wait(task)
    }

    /// Passes on the sum of each class of a field, and then that of the rest, with nil as its key. Each field
    /// is asked for once, in ascending order.
    ///
    /// - Throws: `EngineError` when a blob is damaged.
    mutating func forEachSum(of field: Int, _ body: (_ key: Double?, FieldSum) throws -> Void) throws {
        var (whole, parts) = (FieldSum(), [Double: FieldSum]())
        while let task = takeTask(of: field) {
            let keys = rules?.by == nil ? [] : try numbers(of: task)
            if keys.isEmpty { try add(task, to: &whole) }
            for key in keys {
                if key.isFinite {
                    try add(task, to: &parts[key, default: FieldSum()])
                } else {
                    try add(task, to: &whole)
                }
            }
            finish(task)
        }
        for (key, sum) in parts.sorted(by: { $0.key < $1.key }) { try body(key, sum) }
        try body(nil, whole)
    }

    private mutating func add(_ task: Int, to sum: inout FieldSum) throws {
        let record = try take(FieldRecord.byteCount, of: task) { FieldRecord($0) }
        let isSound = try take(record.length, of: task) { sum.add(record, $0) }
        guard isSound, try rules == nil || sum.ground.add(numbers(of: task)) else {
            throw blobs.damaged(task)
        }
    }

    private mutating func numbers(of task: Int) throws -> [Double] {
        let count = Int(try values(2, of: task)[0].bits)
        return try take(8 * count, of: task) { bytes in
            (0..<count).map {
                Double(
                    bitPattern: UInt64(
                        littleEndian: bytes.loadUnaligned(fromByteOffset: 8 * $0, as: UInt64.self)))
            }
        }
    }

    /// Begins a task's list of so many pixels.
    ///
    /// - Throws: `EngineError` when its blob has another number.
    mutating func begin(pixels: Int, of task: Int) throws {
        guard try values(1, of: task)[0].bits == pixels else { throw blobs.damaged(task) }
    }

    /// The next values of that list.
    mutating func values(_ count: Int, of task: Int) throws -> [PixelValue] {
        try take(4 * count, of: task) { bytes in
            (0..<count).map {
                PixelValue(
                    bits: UInt32(littleEndian: bytes.loadUnaligned(fromByteOffset: 4 * $0, as: UInt32.self)))
            }
        }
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
        let length = min(records.rest.length, max(count - kept.count, usual))
        guard kept.count + length >= count else { throw blobs.damaged(task) }
        var (part, rest) = (records.rest, records.rest)
        part.length = length
        let buffer = Array(kept) + (try blobs.bytesOnce(part, of: task))
        (tasks[task].buffer, tasks[task].place) = (buffer, 0)
        (rest.offset, rest.length) = (part.offset + length, rest.length - length)
        tasks[task].rest = rest
    }
}
