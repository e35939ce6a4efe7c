import Basics
import Plans
import Render
import Requests
import Tables
import Writers

/// Streams the partial zonal statistics of one output and period from the task results, field by field. Each
/// task has one record for each field that it touches.
struct FieldRecords {
    private let blobs: TaskBlobs
    private let hasAreas: Bool
    private let hasClasses: Bool
    private let hasValues: Bool
    /// The preferred size of one read from a task's result, in bytes.
    private let readSize: Int
    private var tasks: [TaskRecords]
    /// Each task with its next unread field, in descending order.
    private var queue: [(field: Int, task: Int)] = []

    /// The records of a task that were not read yet.
    private struct TaskRecords {
        /// The remaining field numbers in reverse order.
        var fields: [Int]
        let window: PixelWindow
        var rest: Blob.Part
        /// The buffered bytes, which are consumed up to `position`.
        var buffer: [UInt8] = []
        var position = 0
    }

    /// The approximate total size of all tasks' buffers, in bytes.
    private static let readAhead = 32 << 20

    /// - Parameters:
    ///   - readerCount: the number of readers that are in use at once and share the buffer budget.
    ///   - fields: caches the fields in each task window for the readers of later periods.
    init(_ part: RenderedPart, index: Int, readerCount: Int = 1, fields: inout [TaskWindowKey: [Int]]) {
        let plan = part.job.plan
        blobs = part.blobs
        hasAreas = plan.rules.areas != nil
        hasClasses = plan.rules.areas?.by != nil
        hasValues = !RowFormat(plan.rules.statistics).quantiles.isEmpty
        readSize = max(1 << 12, min(1 << 18, Self.readAhead / max(1, plan.tasks.count * readerCount)))
        tasks = plan.tasks.map { task in
            let numbers = fields[TaskWindowKey(task)] ?? plan.fieldNumbers(of: task).reversed()
            fields[TaskWindowKey(task)] = numbers
            return TaskRecords(
                fields: numbers, window: task.window,
                rest: part.blobs.blob(task.number).fields[index])
        }
        queue = tasks.enumerated().compactMap { task, records in records.fields.last.map { ($0, task) } }
        queue.sort { $0 > $1 }
    }

    private mutating func enqueue(_ task: Int) {
        guard let field = tasks[task].fields.last else { return }
        var (low, high) = (0, queue.count)
        while low < high {
            let middle = (low + high) / 2
            if queue[middle] > (field, task) { low = middle + 1 } else { high = middle }
        }
        queue.insert((field, task), at: low)
    }

    private mutating func takeTask(of field: Int) -> Int? {
        queue.last?.field == field ? queue.removeLast().task : nil
    }

    /// Returns the tasks that have records of a field, in plan order. Call it once per field, in ascending
    /// order, and then call `finish` for each task.
    mutating func tasks(of field: Int) -> [(number: Int, window: PixelWindow)] {
        var found: [(number: Int, window: PixelWindow)] = []
        while let task = takeTask(of: field) { found.append((task, tasks[task].window)) }
        return found
    }

    /// Advances a task past the current field.
    mutating func finish(_ task: Int) {
        tasks[task].fields.removeLast()
        if tasks[task].fields.isEmpty {
            tasks[task].buffer = []
            tasks[task].position = 0
        }
        enqueue(task)
    }

    /// Calls `body` with a field's sum for each class, and then with a nil key for the pixels without a
    /// class. Call it once per field, in ascending order.
    ///
    /// - Throws: `EngineError` when a blob is damaged.
    mutating func forEachSum(of field: Int, _ body: (_ key: Double?, FieldSum) throws -> Void) throws {
        var unclassified = FieldSum(hasValues: hasValues)
        var sumOfClass = [Double: FieldSum]()
        while let task = takeTask(of: field) {
            let keys = hasClasses ? try numbers(of: task) : []
            if keys.isEmpty { try add(task, to: &unclassified) }
            for key in keys {
                if key.isFinite {
                    let empty = FieldSum(hasValues: hasValues)
                    try add(task, to: &sumOfClass[key, default: empty])
                } else {
                    try add(task, to: &unclassified)
                }
            }
            finish(task)
        }
        if !sumOfClass.isEmpty {
            for (key, sum) in sumOfClass.sorted(by: { $0.key < $1.key }) { try body(key, sum) }
        }
        try body(nil, unclassified)
    }

    /// Passes a field's CSV cells to `body` and returns its record, if one task has formatted its only row.
    /// Otherwise it returns nil, and leaves the field to `forEachSum`.
    mutating func takeFormatted(_ field: Int, _ body: (UnsafeRawBufferPointer) -> Void) throws -> FieldRecord?
    {
        guard !hasAreas, let (next, task) = queue.last, next == field else { return nil }
        let record = try take(FieldRecord.byteCount, of: task) { FieldRecord($0) }
        guard record.isFormatted else {
            tasks[task].position -= FieldRecord.byteCount
            return nil
        }
        queue.removeLast()
        guard queue.last?.field != field else { throw blobs.damaged(task) }
        try take(record.length, of: task, body)
        finish(task)
        return record
    }

    private mutating func add(_ task: Int, to sum: inout FieldSum) throws {
        let record = try take(FieldRecord.byteCount, of: task) { FieldRecord($0) }
        let isValid = try take(record.length, of: task) { sum.add(record, $0) }
        guard isValid, try !hasAreas || sum.ground.add(numbers(of: task)) else {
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

    /// Starts reading a task's pixel list, which must have `pixels` entries.
    ///
    /// - Throws: `EngineError` if the list in the task's blob has a different length.
    mutating func begin(pixels: Int, of task: Int) throws {
        guard try values(1, of: task)[0].bits == pixels else { throw blobs.damaged(task) }
    }

    /// Returns the next values of a task's pixel list.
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
        if tasks[task].buffer.count - tasks[task].position < count { try fill(task, count) }
        let position = tasks[task].position
        tasks[task].position += count
        return try tasks[task].buffer.withUnsafeBytes {
            try body(UnsafeRawBufferPointer(rebasing: $0[position..<position + count]))
        }
    }

    private mutating func fill(_ task: Int, _ count: Int) throws {
        let records = tasks[task]
        let kept = records.buffer[records.position...]
        let length = min(records.rest.length, max(count - kept.count, readSize))
        guard kept.count + length >= count else { throw blobs.damaged(task) }
        var part = records.rest
        var rest = records.rest
        part.length = length
        let buffer = Array(kept) + (try blobs.readWithoutKeepingOpen(part, of: task))
        tasks[task].buffer = buffer
        tasks[task].position = 0
        (rest.offset, rest.length) = (part.offset + length, rest.length - length)
        tasks[task].rest = rest
    }
}
