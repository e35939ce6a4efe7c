import Basics
import CKernels
import Plans
import Platform
import Projection
import Requests
import Tables
import Writers

/// Computes a task's zonal statistics. The result has one record per output and field, in field order, or the
/// count and values of the pixels for a pixel table. Each worker has its own instance.
///
/// With `AreaRules` each record is followed by a list of numbers, its `AreaSum`. With `by` a field begins
/// with the list of its classes, and has a record for each.
final class ZonalAggregator {
    private let planes: [FieldPlane]
    /// The fraction of each pixel that the field covers, for one strip of rows.
    private let shares = GrowingBuffer<Double>()
    private let scratch = GrowingBuffer<UInt64>()
    private let packed = GrowingBuffer<UInt8>()
    /// The task's class values for the `by` option, and the ground areas of a strip's pixels.
    private let classes = GrowingBuffer<Float>()
    private let groundAreas = GrowingBuffer<Double>()
    /// The pixel areas of the previous task, which usually has the same window as the next.
    private var areas: PixelAreas?
    private let coverages: CoverageCache?

    /// The approximate number of pixels in a strip.
    private static let stripPixels = 1 << 18
    /// The maximum size of an element that `arb_field_pack` writes.
    private static let elementBytes = 14

    init(layerCount: Int, coverages: CoverageCache?) {
        planes = (0..<layerCount).map { _ in FieldPlane() }
        self.coverages = coverages
    }

    /// - Parameter render: renders a block that contains fields, or returns nil to cancel the task.
    func measure(
        _ task: MosaicTask, of plan: MosaicPlan, _ context: RenderContext, into sink: ByteSink,
        _ render: (PixelWindow) -> RenderedBlock?
    ) -> RenderedTask? {
        guard let fields = plan.fields(of: task) else {
            preconditionFailure("a mosaic has no fields to measure")
        }
        var failures: [RasterError] = []
        for plane in planes { plane.begin(task.window, plan.rules) }
        if plan.rules.areas != nil, areas?.window != task.window || areas?.grid != plan.grid(of: task) {
            areas = nil
            do { areas = try PixelAreas(task.window, of: plan.grid(of: task)) } catch {
                failures.append(RasterError(error))
            }
        }
        let classOutputs = plan.layers.indices.filter {
            plan.layers[$0].result.map { $0.period != nil && $0.variable == plan.rules.areas?.by } == true
        }
        for block in plan.blocks(of: task) {
            guard let rendered = render(block) else { return nil }
            defer { rendered.recycle() }
            for failure in rendered.failures where !failures.contains(failure) { failures.append(failure) }
            for (plane, finished) in zip(planes, rendered.planes) { plane.copyBlock(finished, at: block) }
            guard let by = plan.rules.areas?.by, classOutputs.isEmpty else { continue }
            let plane = plan.layers.firstIndex { $0.name == by }.map { rendered.planes[$0] }
            do { try copyBlock(by, plane, at: block, of: task, context) } catch {
                failures.append(RasterError(error))
            }
        }
        // Where a function's classes change with time, the outputs of each period are grouped by its own.
        for number in classOutputs {
            let period = plan.layers[number].result?.period
            planes[number].copy(to: classes.pointer(for: task.window.count))
            measure(
                fields, in: task, of: plan,
                zip(planes, plan.layers).filter { $1.result?.period == period }.map(\.0))
        }
        if classOutputs.isEmpty { measure(fields, in: task, of: plan, planes) }
        Self.begin(task.window, edge: plan.taskEdge, lengths: planes.map(\.records.count), in: sink)
        for plane in planes { sink.append(plane.records.bytes) }
        return RenderedTask(blob: sink, counts: [], failures: failures)
    }

    /// Adds the records of a task's fields to some of its planes.
    private func measure(
        _ fields: FieldOutlines, in task: MosaicTask, of plan: MosaicPlan, _ planes: [FieldPlane]
    ) {
        let listsPixels = plan.listsPixels
        if !listsPixels, plan.rules.areas == nil, RowFormat(plan.rules.statistics).quantiles.isEmpty,
            let coverage = coverages?.coverage(of: fields, in: task)
        {
            for plane in planes { plane.measure(coverage) }
            return
        }
        for field in fields.fields(in: task.window) {
            guard listsPixels else {
                let box = fields.window(of: field).intersection(task.window)
                let keys =
                    plan.rules.areas?.by == nil ? [] : classes(of: field, of: fields, box, in: task.window)
                for plane in planes where plan.rules.areas?.by != nil { plane.append(keys.map(Double.init)) }
                // A field without a class keeps its row.
                for key in keys.isEmpty ? [nil] : keys.map(Optional.some) {
                    measure(field, of: fields, box, in: task.window, only: key, plan.rules, planes)
                }
                continue
            }
            let pixels = fields.pixels(of: field, in: task.window)
            for plane in planes { plane.list(pixels) }
        }
    }

    /// Copies a block of the classes, which are the output `plane` or else the layer `name`.
    private func copyBlock(
        _ name: String, _ plane: FinishedPlane?, at block: PixelWindow, of task: MosaicTask,
        _ context: RenderContext
    ) throws {
        let window = task.window
        // The grid of a function's input may begin before that of the job.
        let inner = context.input?.chunks[task.number].inner ?? task.window
        let start =
            classes.pointer(for: window.count) + (block.y - window.y) * window.width + block.x - window.x
        for row in 0..<block.height {
            (start + row * window.width).update(repeating: .nan, count: block.width)
        }
        try context.withObserver { observer in
            guard
                let values = try plane.map({ UnsafePointer($0.values) })
                    ?? observer.auxiliaryLayers.values(
                        in: block.offset(x: inner.x - window.x, y: inner.y - window.y),
                        month: context.plan.layerMonth(of: task))[
                        name]
            else { return }
            for row in 0..<block.height {
                let target = start + row * window.width
                let first = row * block.width
                target.update(from: values + first, count: block.width)
                if let plane { arb_blank(target, plane.reasons + first, target, block.width) }
            }
        }
    }

    /// Passes the coverage fractions of a field's pixels to `body`, strip by strip.
    private func strips(
        of field: Int, of fields: FieldOutlines, _ box: PixelWindow,
        _ body: (PixelWindow, UnsafeMutablePointer<Double>) -> Void
    ) {
        let rows = min(box.height, max(1, Self.stripPixels / (box.width + 1)))
        let shares = shares.pointer(for: (box.width + 1) * rows)
        for top in stride(from: box.y, to: box.endY, by: rows) {
            let strip = PixelWindow(x: box.x, y: top, width: box.width, height: min(rows, box.endY - top))
            if fields.cover(field, strip, shares: shares) { body(strip, shares) }
        }
    }

    /// Returns the sorted values of `by` in a field. It stops after too many values, and after a non-integer
    /// unless it takes fractions.
    private func classes(
        of field: Int, of fields: FieldOutlines, _ box: PixelWindow, in window: PixelWindow,
        takesFractions: Bool = false
    )
        -> [Float]
    {
        var found = Set<Float>()
        var last = Float.nan
        var acceptsMore = true
        var hasGaps = false
        let values = classes.pointer(for: window.count)
        strips(of: field, of: fields, box) { strip, shares in
            strip.forEachShare(shares, in: window) { _, index in
                if !values[index].isFinite { hasGaps = true }
                guard acceptsMore, values[index] != last, values[index].isFinite else { return }
                last = values[index] + 0  // Adding 0 turns −0 into 0.
                found.insert(last)
                acceptsMore =
                    found.count <= AreaRules.maxClasses && (takesFractions || last == last.rounded())
            }
        }
        return found.sorted() + (hasGaps ? [AreaSum.unclassified] : [])
    }

    /// Adds a field's records, or those of one of its classes.
    private func measure(
        _ field: Int, of fields: FieldOutlines, _ box: PixelWindow, in window: PixelWindow, only key: Float?,
        _ rules: RenderRules, _ planes: [FieldPlane]
    ) {
        // Unclassified land counts whether it has a value or not, unless a clip has cut it off.
        let isUnclassified = key == AreaSum.unclassified
        let counted = Reason.allCases.map {
            $0 == .valid || isUnclassified && ($0 != .outside || rules.clip == nil)
        }
        for plane in planes { plane.beginField(capacity: box.count) }
        strips(of: field, of: fields, box) { strip, shares in
            if let key {
                let values = classes.pointer(for: window.count)
                strip.forEachShare(shares, in: window) {
                    if isUnclassified ? values[$1].isFinite : values[$1] != key { shares[$0] = 0 }
                }
            }
            for plane in planes { plane.gather(shares, in: strip) }
            guard let areas else { return }
            let groundAreas = groundAreas.pointer(for: strip.count + strip.height)
            areas.fill(strip, into: groundAreas, stride: strip.width + 1)
            for plane in planes { plane.addArea(shares, by: groundAreas, in: strip, counting: counted) }
        }
        let isInside = !isUnclassified && window.contains(fields.window(of: field))
        for plane in planes {
            let count = plane.count
            let area = key == nil ? fields.areas[field] : plane.sum.pixels
            plane.finishField(
                scratch.pointer(for: count), packed: packed.pointer(for: Self.elementBytes * count),
                wholeArea: isInside ? area : nil)
        }
    }

    /// Measures the fields on a finished plane, which covers their grid and has NaN for nodata.
    ///
    /// - Parameter rules: if they group by class, each value of the plane is a class.
    func measure(_ fields: FieldOutlines, on values: [Float], of grid: Grid, _ rules: RenderRules) throws
        -> [FieldMeasure]
    {
        let (plane, window) = (planes[0], grid.window)
        areas = try PixelAreas(window, of: grid)
        plane.begin(window, rules)
        plane.copy(from: values)
        plane.copy(to: classes.pointer(for: window.count))
        return fields.fields(in: window).compactMap { field in
            let box = fields.window(of: field)
            func sums(only key: Float?) -> (record: FieldRecord, ground: AreaSum) {
                plane.records.truncate()
                measure(field, of: fields, box, in: window, only: key, rules, planes)
                return (FieldRecord(plane.records.bytes), plane.sum)
            }
            let (record, ground) = sums(only: nil)
            guard ground.pixels > 0 else { return nil }
            let keys =
                rules.areas?.by == nil
                ? []
                : classes(of: field, of: fields, box, in: window, takesFractions: true).filter(\.isFinite)
            return FieldMeasure(
                field: field, record: record, ground: ground,
                classes: keys.count > AreaRules.maxClasses
                    ? [] : keys.map { ($0, sums(only: $0).ground.area) })
        }
    }

    /// Starts a task's result with its directory. The records of each output must follow.
    static func begin(_ window: PixelWindow, edge: Int, lengths: [Int], in sink: ByteSink) {
        var blob = Blob(columns: window.width, rows: window.height, taskEdge: edge, layers: [])
        var offset = Blob.fieldDirectoryBytes(layerCount: lengths.count)
        for length in lengths {
            blob.fields.append(Blob.Part(offset: offset, length: length))
            offset += length
        }
        sink.truncate()
        sink.append(blob.directory)
    }
}

/// Holds one output's pixels for the blocks of a task that contain fields, and writes the fields' records.
private final class FieldPlane {
    let records = ByteSink()
    /// The number of valid pixels in the current field.
    private(set) var count = 0
    private var window = PixelWindow(x: 0, y: 0, width: 0, height: 0)
    private let values = GrowingBuffer<Float>()
    private let reasons = GrowingBuffer<UInt8>()
    /// The value and coverage fraction of each valid pixel (`arb_field_gather`).
    private let elements = GrowingBuffer<UInt64>()
    /// The sums of the field's coverage fractions, indexed by `Reason`.
    private var shares = [Double](repeating: 0, count: Reason.allCases.count)

    private var rules: AreaRules?
    private var format = RowFormat(nil)
    private(set) var sum = AreaSum()

    /// Resets the plane for a new task's window.
    func begin(_ window: PixelWindow, _ rules: RenderRules) {
        self.window = window
        self.rules = rules.areas
        format = RowFormat(rules.statistics)
        records.truncate()
    }

    /// Copies a block of the job grid to its position in the task's window.
    func copyBlock(_ plane: FinishedPlane, at block: PixelWindow) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        for part in plane.sparse?.windows ?? [block.offset(x: -block.x, y: -block.y)] {
            for row in part.y..<part.endY {
                let start = (block.y - window.y + row) * window.width + block.x - window.x + part.x
                (values + start).update(from: plane.values + row * block.width + part.x, count: part.width)
                (reasons + start).update(from: plane.reasons + row * block.width + part.x, count: part.width)
            }
        }
    }

    /// Takes the values of the whole window, with NaN for nodata.
    func copy(from source: [Float]) {
        let reasons = reasons.pointer(for: window.count)
        values.pointer(for: window.count).update(from: source, count: window.count)
        for index in 0..<window.count {
            reasons[index] = (source[index].isNaN ? Reason.nodata : .valid).rawValue
        }
    }

    /// Copies the task's values. Those outside its blocks are arbitrary.
    func copy(to target: UnsafeMutablePointer<Float>) {
        target.update(from: values.pointer(for: window.count), count: window.count)
    }

    /// Writes how many pixels there are, and their values.
    func list(_ pixels: [CoveredPixel]) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        let bitPatterns = pixels.map { pixel in
            let index = (pixel.row - window.y) * window.width + pixel.column - window.x
            return PixelValue(values[index], reason: reasons[index]).bits.littleEndian
        }
        ([UInt32(pixels.count).littleEndian] + bitPatterns).withUnsafeBytes { records.append($0) }
    }

    /// Writes the records of all fields of a table without percentiles and areas.
    func measure(_ coverage: FieldCoverage) {
        let capacity = window.count + FieldCoverage.lanes
        let (values, reasons) = (values.pointer(for: capacity), reasons.pointer(for: capacity))
        for part in coverage.parts {
            write(
                coverage.moments(of: part, values, reasons), UnsafeRawBufferPointer(start: nil, count: 0),
                wholeArea: part.wholeArea)
        }
    }

    /// Starts a field that covers at most `capacity` pixels.
    func beginField(capacity: Int) {
        (count, sum) = (0, AreaSum())
        shares = shares.map { _ in 0 }
        _ = elements.pointer(for: capacity)
    }

    /// Adds the pixels of a strip of the job grid to the field.
    func gather(_ part: UnsafePointer<Double>, in strip: PixelWindow) {
        let start = (strip.y - window.y) * window.width + strip.x - window.x
        let gathered = elements.pointer(for: count + strip.count)
        count += arb_field_gather(
            part, strip.width, strip.height, values.pointer(for: window.count) + start,
            reasons.pointer(for: window.count) + start, window.width, gathered + count, &shares)
    }

    /// Adds the ground area of a strip's pixels to the field.
    ///
    /// - Parameter counted: says for each `Reason` whether its pixels add to the area.
    func addArea(
        _ part: UnsafePointer<Double>, by groundAreas: UnsafePointer<Double>, in strip: PixelWindow,
        counting counted: [Bool]
    ) {
        let (values, reasons) = (values.pointer(for: window.count), reasons.pointer(for: window.count))
        let wantsMode = rules?.columns.contains(.mode) == true
        var totals = sum
        strip.forEachShare(part, in: window) { share, index in
            totals.pixels += part[share]
            guard counted[Int(reasons[index])] else { return }
            let area = part[share] * groundAreas[share]
            totals.area += area
            guard reasons[index] == Reason.valid.rawValue else { return }
            totals.total += area * Double(values[index])
            if wantsMode { totals.areas[AreaSum.bin(values[index]), default: 0] += area }
        }
        sum = totals
    }

    /// Writes a length-prefixed list of numbers.
    func append(_ numbers: [Double]) {
        ([UInt64(numbers.count)] + numbers.map(\.bitPattern)).map(\.littleEndian).withUnsafeBytes {
            records.append($0)
        }
    }

    /// Writes the field's record.
    ///
    /// - Parameter wholeArea: the field's area in pixels if no other task covers the field. Its CSV values
    ///   are then formatted here, so that the node which assembles the table only copies them.
    func finishField(
        _ scratch: UnsafeMutablePointer<UInt64>, packed: UnsafeMutablePointer<UInt8>, wholeArea: Double?
    ) {
        let gathered = elements.pointer(for: count)
        var sums = arb_field_sums()
        if !format.quantiles.isEmpty { arb_field_sort(gathered, scratch, count) }
        arb_field_sum(gathered, count, &sums)
        let length = format.quantiles.isEmpty ? 0 : arb_field_pack(gathered, count, packed)
        let moments = arb_field_totals(
            valid: sums, masked: shares[Int(Reason.masked.rawValue)],
            nodata: [.nodata, .undefined, .readFailed].reduce(0) { $0 + shares[Int(($1 as Reason).rawValue)] }
        )
        write(moments, UnsafeRawBufferPointer(start: packed, count: length), wholeArea: wholeArea)
        if rules != nil { append(sum.numbers) }
    }

    private func quantiles(of record: FieldRecord, _ values: UnsafeRawBufferPointer) -> [Double]? {
        var whole = FieldSum()
        return whole.add(record, values) ? whole.quantiles(for: format) : nil
    }

    private func write(_ moments: arb_field_totals, _ values: UnsafeRawBufferPointer, wholeArea: Double?) {
        let sums = moments.valid
        var record = FieldRecord(
            length: values.count, weight: sums.weight, mean: sums.mean, deviations: sums.deviations,
            masked: moments.masked, noData: moments.nodata, minimum: sums.minimum, maximum: sums.maximum)
        let start = records.reserve(FieldRecord.byteCount + max(values.count, FieldRow.maxBytes))
        let rest = start + FieldRecord.byteCount
        if let wholeArea, let quantiles = values.isEmpty ? [] : quantiles(of: record, values) {
            record.length = FieldRow(record, area: wholeArea).writeStatistics(
                format, quantiles: quantiles, to: rest.assumingMemoryBound(to: UInt8.self))
            record.isFormatted = true
        } else if let packed = values.baseAddress {
            rest.copyMemory(from: packed, byteCount: values.count)
        }
        record.write(to: start)
        records.advance(by: FieldRecord.byteCount + record.length)
    }
}

extension PixelWindow {
    /// Calls `body` for each covered pixel, with its indices in `shares` and in the enclosing window.
    fileprivate func forEachShare(
        _ shares: UnsafePointer<Double>, in whole: PixelWindow, _ body: (_ share: Int, _ index: Int) -> Void
    ) {
        for row in 0..<height {
            let first = row * (width + 1)
            let start = (y - whole.y + row) * whole.width + x - whole.x
            for column in 0..<width where shares[first + column] > 0 { body(first + column, start + column) }
        }
    }
}

/// A buffer that grows on demand and preserves its contents.
private final class GrowingBuffer<Element: BitwiseCopyable> {
    private var base = UnsafeMutablePointer<Element>.allocate(capacity: 1)
    private var capacity = 1

    deinit { base.deallocate() }

    func pointer(for count: Int) -> UnsafeMutablePointer<Element> {
        guard count > capacity else { return base }
        let larger = UnsafeMutablePointer<Element>.allocate(capacity: count)
        larger.update(from: base, count: capacity)
        base.deallocate()
        base = larger
        capacity = count
        return base
    }
}
