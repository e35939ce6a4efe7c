import CKernels
import Mosaic

/// Measures the fields of tasks: a task's blob holds a record for each of its fields and each index, in the
/// fields' order; for a table of pixels, their number and their values. One worker's; one thread at a time.
///
/// With `AreaRules` each record is followed by a list of numbers, its `AreaSum`. With `by` a field begins
/// with the list of its classes, and has a record for each.
final class FieldMeter {
    private let planes: [FieldPlane]
    /// Shares of pixels, in strips of rows.
    private let shares = Room<Double>()
    private let scratch = Room<UInt64>()
    private let packed = Room<UInt8>()
    /// The values of `by` in the task, and the areas of a strip's pixels.
    private let classes = Room<Float>()
    private let ground = Room<Double>()
    /// Those of the last task, whose next period mostly follows.
    private var areas: PixelAreas?

    /// Pixels whose shares are held at once, about.
    private static let strip = 1 << 18
    /// Bytes of a packed element at most (`arb_field_pack`).
    private static let elementBytes = 14

    init(indices: Int) { planes = (0..<indices).map { _ in FieldPlane() } }

    /// - Parameter picture: makes a block of the task under fields; nil cancels the task.
    func measure(
        _ task: MosaicTask, of plan: MosaicPlan, _ context: RenderContext, into sink: ByteSink,
        _ picture: (PixelWindow) -> BlockPicture?
    ) -> RenderedTask? {
        guard let fields = task.zone.flatMap({ plan.zones?[$0].fields }) ?? plan.fields else {
            preconditionFailure("a mosaic has no fields to measure")
        }
        var failures: [RasterError] = []
        for plane in planes { plane.begin(task.window, plan.rules.areas) }
        if plan.rules.areas != nil, areas?.window != task.window || areas?.grid != plan.grid(of: task) {
            areas = nil
            do { areas = try PixelAreas(task.window, of: plan.grid(of: task)) } catch {
                failures.append(RasterError(error))
            }
        }
        for block in plan.blocks(of: task) {
            guard let made = picture(block) else { return nil }
            defer { made.giveBack() }
            for failure in made.failures where !failures.contains(failure) { failures.append(failure) }
            for (plane, finished) in zip(planes, made.planes) { plane.lay(finished, at: block) }
            guard let by = plan.rules.areas?.by else { continue }
            do { try lay(by, of: made, at: block, in: task.window, context) } catch {
                failures.append(RasterError(error))
            }
        }
        for field in fields.fields(in: task.window) {
            guard fields.listsPixels else {
                let own = fields.window(of: field).intersection(task.window)
                let keys =
                    plan.rules.areas?.by == nil ? [] : classes(of: field, of: fields, own, in: task.window)
                for plane in planes where plan.rules.areas?.by != nil { plane.append(keys.map(Double.init)) }
                // A field without a class keeps its row.
                for key in keys.isEmpty ? [nil] : keys.map(Optional.some) {
                    measure(field, of: fields, own, in: task.window, only: key, plan.rules)
                }
                continue
            }
            let pixels = fields.pixels(of: field, in: task.window)
            for plane in planes { plane.list(pixels) }
        }
        write(task.window, edge: plan.taskEdge, to: sink)
        return RenderedTask(blob: sink, counts: [], failures: failures)
    }

    private func lay(
        _ name: String, of picture: BlockPicture, at block: PixelWindow, in window: PixelWindow,
        _ context: RenderContext
    ) throws {
        let start =
            classes.pointer(for: window.count) + (block.y - window.y) * window.width + block.x - window.x
        for row in 0..<block.height {
            (start + row * window.width).update(repeating: .nan, count: block.width)
        }
        try context.withObserver { observer in
            let own = context.plan.indices.firstIndex { $0.name == name }.map { picture.planes[$0] }
            guard
                let values = try own.map({ UnsafePointer($0.values) })
                    ?? observer.layers.values(in: block)[name]
            else { return }
            for row in 0..<block.height {
                let (target, first) = (start + row * window.width, row * block.width)
                target.update(from: values + first, count: block.width)
                if let own { arb_blank(target, own.reasons + first, target, block.width) }
            }
        }
    }

    /// Hands over the shares of a field's pixels, strip by strip.
    private func strips(
        of field: Int, of fields: FieldOutlines, _ own: PixelWindow,
        _ body: (PixelWindow, UnsafeMutablePointer<Double>) -> Void
    ) {
        let rows = min(own.height, max(1, Self.strip / (own.width + 1)))
        let shares = shares.pointer(for: (own.width + 1) * rows)
        for top in stride(from: own.y, to: own.endY, by: rows) {
            let strip = PixelWindow(x: own.x, y: top, width: own.width, height: min(rows, own.endY - top))
            if fields.cover(field, strip, shares: shares) { body(strip, shares) }
        }
    }

    /// The values of `by` in a field, ascending. It stops at the first that no table can have.
    private func classes(of field: Int, of fields: FieldOutlines, _ own: PixelWindow, in window: PixelWindow)
        -> [Float]
    {
        var (found, last, isOpen) = (Set<Float>(), Float.nan, true)
        var hasGaps = false
        let values = classes.pointer(for: window.count)
        strips(of: field, of: fields, own) { strip, shares in
            strip.forEachShare(shares, in: window) { _, place in
                if !values[place].isFinite { hasGaps = true }
                guard isOpen, values[place] != last, values[place].isFinite else { return }
                last = values[place] + 0
                found.insert(last)
                isOpen = found.count <= AreaRules.maxClasses && last == last.rounded()
            }
        }
        return found.sorted() + (hasGaps ? [AreaSum.unclassified] : [])
    }

    /// Adds a field's records, or those of one of its classes.
    private func measure(
        _ field: Int, of fields: FieldOutlines, _ own: PixelWindow, in window: PixelWindow, only key: Float?,
        _ rules: RenderRules
    ) {
        // Unclassified land counts whether it has a value or not, unless a clip has cut it off.
        let isUnclassified = key == AreaSum.unclassified
        let counted = Reason.allCases.map {
            $0 == .valid || isUnclassified && ($0 != .outside || rules.clip == nil)
        }
        for plane in planes { plane.open(room: own.count) }
        strips(of: field, of: fields, own) { strip, shares in
            if let key {
                let values = classes.pointer(for: window.count)
                strip.forEachShare(shares, in: window) {
                    if isUnclassified ? values[$1].isFinite : values[$1] != key { shares[$0] = 0 }
                }
            }
            for plane in planes { plane.gather(shares, in: strip) }
            guard let areas else { return }
            let ground = ground.pointer(for: strip.count + strip.height)
            areas.fill(strip, into: ground, stride: strip.width + 1)
            for plane in planes { plane.weigh(shares, by: ground, in: strip, counting: counted) }
        }
        let isInside = !isUnclassified && window.contains(fields.window(of: field))
        for plane in planes {
            let count = plane.count
            let area = key == nil ? fields.areas[field] : plane.sum.pixels
            plane.close(
                scratch.pointer(for: count), packed: packed.pointer(for: Self.elementBytes * count),
                wholeArea: isInside ? area : nil)
        }
    }

    private func write(_ window: PixelWindow, edge: Int, to sink: ByteSink) {
        var blob = Blob(columns: window.width, rows: window.height, taskEdge: edge, layers: [])
        var place = Blob.fieldDirectoryBytes(indices: planes.count)
        for plane in planes {
            blob.fields.append(Blob.Part(offset: place, length: plane.records.count))
            place += plane.records.count
        }
        sink.truncate()
        sink.append(blob.directory)
        for plane in planes { sink.append(plane.records.bytes) }
    }
}

/// An index of a task, of which the blocks under fields are filled, and the records of the fields in it.
private final class FieldPlane {
    private(set) var records = ByteSink(capacity: 1 << 16)
    /// Valid pixels of the field at hand.
    private(set) var count = 0
    private var window = PixelWindow(x: 0, y: 0, width: 0, height: 0)
    private let values = Room<Float>()
    private let reasons = Room<UInt8>()
    /// Value and share of each of them (`arb_field_gather`).
    private let elements = Room<UInt64>()
    /// Shares of the field's pixels by reason.
    private var shares = [Double](repeating: 0, count: Reason.allCases.count)

    private var rules: AreaRules?
    private(set) var sum = AreaSum()
    private var cells: [UInt8] = []

    /// Begins with a task's window.
    func begin(_ window: PixelWindow, _ rules: AreaRules?) {
        (self.window, self.rules) = (window, rules)
        records.truncate()
    }

    /// Copies a block of the job grid to its place in the task.
    func lay(_ plane: FinishedPlane, at block: PixelWindow) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        for row in 0..<block.height {
            let start = (block.y - window.y + row) * window.width + block.x - window.x
            (values + start).update(from: plane.values + row * block.width, count: block.width)
            (reasons + start).update(from: plane.reasons + row * block.width, count: block.width)
        }
    }

    /// Writes how many pixels there are, and their values.
    func list(_ pixels: [CoveredPixel]) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        let words = pixels.map { pixel in
            let place = (pixel.row - window.y) * window.width + pixel.column - window.x
            return PixelValue(values[place], reason: reasons[place]).bits.littleEndian
        }
        ([UInt32(pixels.count).littleEndian] + words).withUnsafeBytes { records.append($0) }
    }

    /// Begins a field that covers so many pixels at most.
    func open(room: Int) {
        (count, sum) = (0, AreaSum())
        shares = shares.map { _ in 0 }
        _ = elements.pointer(for: room)
    }

    /// Adds the pixels of a strip of the job grid to the field.
    func gather(_ part: UnsafePointer<Double>, in strip: PixelWindow) {
        let start = (strip.y - window.y) * window.width + strip.x - window.x
        let all = elements.pointer(for: count + strip.count)
        count += arb_field_gather(
            part, strip.width, strip.height, values.pointer(for: window.count) + start,
            reasons.pointer(for: window.count) + start, window.width, all + count, &shares)
    }

    /// Adds their square metres.
    ///
    /// - Parameter counted: says for each `Reason` whether its pixels add to the area.
    func weigh(
        _ part: UnsafePointer<Double>, by ground: UnsafePointer<Double>, in strip: PixelWindow,
        counting counted: [Bool]
    ) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        let wantsMode = rules?.columns.contains(.mode) == true
        var own = sum
        strip.forEachShare(part, in: window) { share, place in
            own.pixels += part[share]
            guard counted[Int(reasons[place])] else { return }
            let area = part[share] * ground[share]
            own.area += area
            guard reasons[place] == Reason.valid.rawValue else { return }
            own.total += area * Double(values[place])
            if wantsMode { own.areas[AreaSum.bin(values[place]), default: 0] += area }
        }
        sum = own
    }

    /// Writes a list of numbers behind its length.
    func append(_ numbers: [Double]) {
        ([UInt64(numbers.count)] + numbers.map(\.bitPattern)).map(\.littleEndian).withUnsafeBytes {
            records.append($0)
        }
    }

    /// Writes the field's record.
    ///
    /// - Parameter wholeArea: the field's area in pixels if no other task covers the field. Its cells are
    ///   then formatted here, so that the node which assembles the table only copies them.
    func close(
        _ scratch: UnsafeMutablePointer<UInt64>, packed: UnsafeMutablePointer<UInt8>, wholeArea: Double?
    ) {
        let all = elements.pointer(for: count)
        var sums = arb_field_sums()
        arb_field_sort(all, scratch, count)
        arb_field_sum(all, count, &sums)
        let length = arb_field_pack(all, count, packed)
        var record = FieldRecord(
            length: length, weight: sums.weight, mean: sums.mean, deviations: sums.deviations,
            masked: shares[Int(Reason.masked.rawValue)],
            noData: [.nodata, .undefined, .readFailed].reduce(0) {
                $0 + shares[Int(($1 as Reason).rawValue)]
            },
            minimum: sums.minimum, maximum: sums.maximum)
        let values = UnsafeRawBufferPointer(start: packed, count: length)
        var whole = FieldSum()
        if let wholeArea, whole.add(record, values) {
            cells.removeAll(keepingCapacity: true)
            FieldRow(whole, area: wholeArea).appendStatistics(to: &cells)
            (record.length, record.isFormatted) = (cells.count, true)
        }
        records.append(record.bytes)
        if record.isFormatted { records.append(cells) } else { records.append(values) }
        if rules != nil { append(sum.numbers) }
    }
}

extension PixelWindow {
    /// Hands over each of its pixels that has a share: its place among the shares, and in a larger window.
    fileprivate func forEachShare(
        _ shares: UnsafePointer<Double>, in whole: PixelWindow, _ body: (_ share: Int, _ place: Int) -> Void
    ) {
        for row in 0..<height {
            let (first, start) = (row * (width + 1), (y - whole.y + row) * whole.width + x - whole.x)
            for column in 0..<width where shares[first + column] > 0 { body(first + column, start + column) }
        }
    }
}

/// Memory that grows when more is asked for, and keeps what it holds.
private final class Room<Element: BitwiseCopyable> {
    private var base = UnsafeMutablePointer<Element>.allocate(capacity: 1)
    private var capacity = 1

    deinit { base.deallocate() }

    func pointer(for count: Int) -> UnsafeMutablePointer<Element> {
        guard count > capacity else { return base }
        let larger = UnsafeMutablePointer<Element>.allocate(capacity: count)
        larger.update(from: base, count: capacity)
        base.deallocate()
        (base, capacity) = (larger, count)
        return base
    }
}

extension FieldOutlines {
    /// Fills the shares of a window's pixels that lie in a field; each row has a column more.
    ///
    /// - Returns: whether there are any.
    func cover(_ field: Int, _ window: PixelWindow, shares: UnsafeMutablePointer<Double>) -> Bool {
        withCorners(of: field) { x, y, ends in
            arb_field_shares(
                x, y, ends.baseAddress, ends.count, Double(window.x), Double(window.y), window.width,
                window.height, Self.leastShare(ofArea: areas[field]), shares) != 0
        }
    }
}
