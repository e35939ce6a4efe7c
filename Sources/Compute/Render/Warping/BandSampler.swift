import CKernels
import Mosaic

/// Brings bands onto windows of the job grid: copied where the lattices agree, resampled where they do not.
final class BandSampler {
    let reader: SourceReader
    let scratch: Scratch
    /// Whether pixels in the corner of a raster take the value of the sample there (`CornerPixels`).
    var fillsCorners = false
    /// Rows of a window that share the origin of their coordinates, which are floats (`TaskDepth`).
    var stripRows = MosaicPlan.blockEdge
    private let job: Grid
    private var transforms: [CRS: CoordinateTransform] = [:]
    /// Whose coordinates the scratch holds: the bands of a scene mostly share them.
    private var placed: (window: PixelWindow, lattice: Grid)?

    init(job: Grid, reader: SourceReader, scratch: Scratch) {
        self.job = job
        self.reader = reader
        self.scratch = scratch
    }

    /// How a window of the job grid lies in a lattice.
    enum Placing {
        /// The same lattice: the window's pixels are these.
        case aligned(PixelWindow)
        /// The same CRS: columns and rows map on their own. Coordinates of pixel centres from the outer
        /// corner.
        case axis(x: [Double], y: [Double])
        /// Another CRS: coordinates of each pixel centre, row by row, in buffers that the next call
        /// overwrites.
        case free(UnsafeMutablePointer<Double>, UnsafeMutablePointer<Double>)
    }

    func place(_ window: PixelWindow, in lattice: Grid) throws -> Placing {
        if let offset = job.offset(in: lattice) { return .aligned(window.offset(x: offset.x, y: offset.y)) }
        if lattice.crs == job.crs {
            let x = (window.x..<window.endX).map { column in
                (job.originX + (Double(column) + 0.5) * job.pixelWidth - lattice.originX) / lattice.pixelWidth
            }
            let y = (window.y..<window.endY).map { row in
                (lattice.originY - job.originY + (Double(row) + 0.5) * job.pixelHeight) / lattice.pixelHeight
            }
            return .axis(x: x, y: y)
        }
        let xs = scratch.doubles(.coordinateX, atLeast: window.count)
        let ys = scratch.doubles(.coordinateY, atLeast: window.count)
        if let placed, placed == (window, lattice) { return .free(xs, ys) }
        placed = nil
        let coordinates = Coordinates(job: job, source: lattice, transform: try transform(to: lattice.crs))
        try coordinates.fill(window, xs, ys)
        placed = (window, lattice)
        return .free(xs, ys)
    }

    private func transform(to crs: CRS) throws -> CoordinateTransform {
        if let known = transforms[crs] { return known }
        let made = try CoordinateTransform(from: job.crs, to: crs)
        transforms[crs] = made
        return made
    }

    /// Job pixel ÷ pixel of `grid` at the middle of `grid`, the smaller of the two directions.
    func ratio(to grid: Grid) throws -> Double {
        guard grid.crs != job.crs else {
            return min(job.pixelWidth / grid.pixelWidth, job.pixelHeight / grid.pixelHeight)
        }
        let centre = grid.bounds.centre
        let back = try CoordinateTransform(from: grid.crs, to: job.crs)
        var x = [centre.x, centre.x + grid.pixelWidth, centre.x]
        var y = [centre.y, centre.y, centre.y + grid.pixelHeight]
        back.transform(x: &x, y: &y)
        let across = ((x[1] - x[0]) * (x[1] - x[0]) + (y[1] - y[0]) * (y[1] - y[0])).squareRoot()
        let down = ((x[2] - x[0]) * (x[2] - x[0]) + (y[2] - y[0]) * (y[2] - y[0])).squareRoot()
        let ratio = min(job.pixelWidth / across, job.pixelHeight / down)
        return ratio.isFinite ? ratio : 1
    }

    /// Fills `target` (`window.count` floats, row by row) with the band's DN; NaN where it has none.
    ///
    /// - Parameter hidden: samples that are no data to pixels made of several; nil: there are none.
    func sample(
        _ band: SampledBand, _ window: PixelWindow, _ method: Resampling, without hidden: HiddenSamples?,
        into target: UnsafeMutablePointer<Float>
    ) throws {
        let hidden = method == .nearest ? nil : hidden
        switch try place(window, in: band.grid) {
        case .aligned(let source):
            let held = source.intersection(band.grid.window)
            if held != source { target.update(repeating: .nan, count: window.count) }
            guard !held.isEmpty else { return }
            let start = target + (held.y - source.y) * window.width + held.x - source.x
            try band.read(
                held, into: start, stride: window.width, from: reader, scratch: scratch,
                without: band.factor > 1 ? hidden : nil)
        case .axis(let x, let y):
            try sampleAxis(band, x, y, method, hidden, target)
            settle(target, window, band)
        case .free(let xs, let ys):
            try sampleFree(band, xs, ys, window.count, width: window.width, method, hidden, target)
            settle(target, window, band)
        }
    }

    /// A mean of equal DN is that DN, whatever the arithmetic leaves behind the point: where reflectance is 0
    /// an index would be made of such remains.
    private func settle(_ target: UnsafeMutablePointer<Float>, _ window: PixelWindow, _ band: SampledBand) {
        if band.band.sample.isInteger { arb_settle(target, window.count) }
    }

    /// Decodes what `sample` will want of a band on the job's own lattice and nobody decodes yet.
    func decodeAhead(_ band: SampledBand, _ window: PixelWindow) throws {
        guard band.factor == 1, let offset = job.offset(in: band.grid) else { return }
        let source = window.offset(x: offset.x, y: offset.y)
        try reader.decodeAhead(band.band, source.intersection(band.grid.window))
    }

    /// Whether the classes of a window can be read without waiting for a server.
    func isNear(_ classes: Band, _ window: PixelWindow) throws -> Bool {
        guard let wanted = try samples(of: classes.grid, for: window, nil) else { return true }
        return try reader.isNear(classes, wanted.intersection(classes.grid.window))
    }

    /// The samples of a lattice that a window is made of; nil when there are none.
    ///
    /// - Parameter method: nil for classes, which are taken as they are.
    func samples(of lattice: Grid, for window: PixelWindow, _ method: Resampling?) throws -> PixelWindow? {
        let halo = method == .cubic ? 2 : 1
        switch try place(window, in: lattice) {
        case .aligned(let source): return source
        case .free(let xs, let ys): return Self.box(xs, ys, window.count, in: lattice, halo: halo)
        case .axis(let x, let y):
            func ends(_ places: [Double]) -> (first: Int, count: Int) {
                let (first, last) = (places[0], places[places.count - 1])
                if method == .bilinear {
                    let start = Neighbours(first).first
                    return (start, Neighbours(last).first + 2 - start)
                }
                let reach = method == nil ? 0 : Double(halo)
                let start = Int(max(-1e9, first.rounded(.down) - reach))
                return (start, Int(min(1e9, last.rounded(.down) + reach)) + 1 - start)
            }
            let (columns, rows) = (ends(x), ends(y))
            return PixelWindow(x: columns.first, y: rows.first, width: columns.count, height: rows.count)
        }
    }

    private func sampleAxis(
        _ band: SampledBand, _ x: [Double], _ y: [Double], _ method: Resampling, _ hidden: HiddenSamples?,
        _ target: UnsafeMutablePointer<Float>
    ) throws {
        guard method == .bilinear else {
            let count = x.count * y.count
            placed = nil
            let xs = scratch.doubles(.coordinateX, atLeast: count)
            let ys = scratch.doubles(.coordinateY, atLeast: count)
            for row in y.indices {
                for column in x.indices {
                    xs[row * x.count + column] = x[column]
                    ys[row * x.count + column] = y[row]
                }
            }
            return try sampleFree(band, xs, ys, count, width: x.count, method, hidden, target)
        }
        let columns = x.map(Neighbours.init)
        let rows = y.map(Neighbours.init)
        guard
            let source = try load(
                band, left: columns[0].first, right: columns[columns.count - 1].first + 1, top: rows[0].first,
                bottom: rows[rows.count - 1].first + 1, without: hidden)
        else { return target.update(repeating: .nan, count: x.count * y.count) }
        let (window, pixels) = (source.window, source.pixels)
        let first = columns.map { Int32(clamping: $0.first - window.x) }
        let weights = columns.map(\.weight)
        let values = scratch.floats(.rowValues, atLeast: window.width + 2)
        let sums = scratch.floats(.rowWeights, atLeast: window.width + 2)
        for (row, place) in rows.enumerated() {
            arb_bilinear_row(
                pixels, window.width, Int32(window.width), Int32(window.height), first, weights,
                Int32(clamping: place.first - window.y), place.weight, target + row * x.count, x.count,
                values, sums)
        }
        let sides = x.indices.filter { Self.edgeSample(x[$0], of: band.grid.columns) != nil }
        for row in y.indices where fillsCorners && !sides.isEmpty {
            guard let sourceRow = Self.edgeSample(y[row], of: band.grid.rows) else { continue }
            for column in sides where target[row * x.count + column].isNaN {
                let sourceColumn = Self.edgeSample(x[column], of: band.grid.columns)!
                target[row * x.count + column] =
                    pixels[(sourceRow - window.y) * window.width + sourceColumn - window.x]
            }
        }
    }

    /// The outermost sample beside whose centre a coordinate lies, towards the edge; nil for others. Where
    /// both axes have one, it is the only sample there is (`CornerPixels`).
    private static func edgeSample(_ place: Double, of count: Int) -> Int? {
        guard lies(place, on: count) else { return nil }
        return place < 0.5 ? 0 : place > Double(count) - 0.5 ? count - 1 : nil
    }

    /// The two samples that a coordinate lies between, and the weight of the second.
    private struct Neighbours {
        let first: Int
        let weight: Float

        /// - Parameter coordinate: from the outer corner. Within a millionth of a sample's centre it is that
        ///   sample.
        init(_ coordinate: Double) {
            let place = max(-1e9, min(1e9, coordinate - 0.5))
            let near = place.rounded()
            let exact = abs(place - near) < 1e-6
            first = Int(exact ? near : place.rounded(.down))
            weight = exact ? 0 : Float(place - place.rounded(.down))
        }
    }

    private func sampleFree(
        _ band: SampledBand, _ xs: UnsafeMutablePointer<Double>, _ ys: UnsafeMutablePointer<Double>,
        _ count: Int, width: Int, _ method: Resampling, _ hidden: HiddenSamples?,
        _ target: UnsafeMutablePointer<Float>
    ) throws {
        let halo = method == .cubic ? 2 : 1
        let box = Self.box(xs, ys, count, in: band.grid, halo: halo)
        // The pixels of a coarse mosaic lie far apart: in two halves they need less at once.
        if method == .nearest, count > 1, let box, Double(box.width) * Double(box.height) > 0x1p21 {
            let half = count / 2
            try sampleFree(band, xs, ys, half, width: width, method, hidden, target)
            return try sampleFree(
                band, xs + half, ys + half, count - half, width: width, method, hidden, target + half)
        }
        guard let box,
            let source = try load(
                band, left: box.x, right: box.endX - 1, top: box.y, bottom: box.endY - 1, without: hidden)
        else { return target.update(repeating: .nan, count: count) }
        let (window, pixels) = (source.window, source.pixels)
        if method == .nearest {
            countUp(to: count) { index in
                let x = Self.nearest(xs[index], of: band.grid.columns) - window.x
                let y = Self.nearest(ys[index], of: band.grid.rows) - window.y
                let inside = x >= 0 && y >= 0 && x < window.width && y < window.height
                target[index] = inside ? pixels[y * window.width + x] : .nan
            }
            return
        }
        let x = scratch.floats(.rowValues, atLeast: count)
        let y = scratch.floats(.rowWeights, atLeast: count)
        let kernel = method == .cubic ? arb_cubic : arb_bilinear
        for first in stride(from: 0, to: count, by: stripRows * width) {
            let length = min(stripRows * width, count - first)
            let near =
                length == count ? box : Self.box(xs + first, ys + first, length, in: band.grid, halo: halo)
            guard let held = near?.intersection(window), !held.isEmpty else {
                (target + first).update(repeating: .nan, count: length)
                continue
            }
            arb_from_centre(xs + first, Double(held.x), x, length)
            arb_from_centre(ys + first, Double(held.y), y, length)
            kernel(
                pixels + (held.y - window.y) * window.width + held.x - window.x, window.width,
                Int32(held.width), Int32(held.height), x, y, target + first, length)
        }
        guard fillsCorners else { return }
        countUp(to: count) { index in
            guard target[index].isNaN, let column = Self.edgeSample(xs[index], of: band.grid.columns),
                let row = Self.edgeSample(ys[index], of: band.grid.rows)
            else { return }
            target[index] = pixels[(row - window.y) * window.width + column - window.x]
        }
    }

    /// The window of `grid` that holds every sample near the coordinates; nil when none does.
    private static func box(
        _ xs: UnsafeMutablePointer<Double>, _ ys: UnsafeMutablePointer<Double>, _ count: Int, in grid: Grid,
        halo: Int
    ) -> PixelWindow? {
        let found = arb_extent_within(xs, ys, count, extent(of: grid, grownBy: 1))
        let (left, right, top, bottom) = (found.left, found.right, found.top, found.bottom)
        guard left <= right else { return nil }
        return PixelWindow(
            x: Int(left.rounded(.down)) - halo, y: Int(top.rounded(.down)) - halo,
            width: Int(right.rounded(.down)) - Int(left.rounded(.down)) + 1 + 2 * halo,
            height: Int(bottom.rounded(.down)) - Int(top.rounded(.down)) + 1 + 2 * halo)
    }

    private static func extent(of grid: Grid, grownBy reach: Double) -> arb_extent {
        arb_extent(
            left: -reach, top: -reach, right: Double(grid.columns) + reach, bottom: Double(grid.rows) + reach)
    }

    private func load(
        _ band: SampledBand, left: Int, right: Int, top: Int, bottom: Int, without hidden: HiddenSamples?
    ) throws -> (window: PixelWindow, pixels: UnsafeMutablePointer<Float>)? {
        let wanted = PixelWindow(x: left, y: top, width: right - left + 1, height: bottom - top + 1)
        let held = wanted.intersection(band.grid.window)
        guard !held.isEmpty else { return nil }
        let pixels = scratch.floats(.source, atLeast: held.count)
        try band.read(
            held, into: pixels, stride: held.width, from: reader, scratch: scratch, without: hidden)
        return (held, pixels)
    }

    /// Fills `target` (`window.count` bytes) with the classes at the pixel centres; 0 (no data) outside the
    /// band.
    func sampleClasses(_ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>) throws {
        switch try place(window, in: band.grid) {
        case .aligned(let source) where band.grid.window.contains(source):
            try reader.readClasses(band, source, into: target, stride: window.width)
        case .aligned(let source):
            try replicate(
                band, (source.x..<source.endX).map { Double($0) + 0.5 },
                (source.y..<source.endY).map { Double($0) + 0.5 }, into: target)
        case .axis(let x, let y): try replicate(band, x, y, into: target)
        case .free(let xs, let ys):
            target.update(repeating: 0, count: window.count)
            guard let box = Self.box(xs, ys, window.count, in: band.grid, halo: 1) else { return }
            let held = box.intersection(band.grid.window)
            guard !held.isEmpty else { return }
            let pixels = scratch.octets(.classes, atLeast: held.count)
            try reader.readClasses(band, held, into: pixels, stride: held.width)
            countUp(to: window.count) { index in
                let x = Self.nearestClass(xs[index], of: band.grid.columns) - held.x
                let y = Self.nearestClass(ys[index], of: band.grid.rows) - held.y
                guard x >= 0, y >= 0, x < held.width, y < held.height else { return }
                target[index] = pixels[y * held.width + x]
            }
        }
    }

    /// Fills the rows of `target`, `x.count` bytes each, with the classes at the crossings of two axes.
    private func replicate(
        _ band: Band, _ x: [Double], _ y: [Double], into target: UnsafeMutablePointer<UInt8>
    ) throws {
        let columns = x.map { Self.nearestClass($0, of: band.grid.columns) }
        let rows = y.map { Self.nearestClass($0, of: band.grid.rows) }
        let wanted = PixelWindow(
            x: columns[0], y: rows[0], width: columns[columns.count - 1] - columns[0] + 1,
            height: rows[rows.count - 1] - rows[0] + 1)
        let held = wanted.intersection(band.grid.window)
        if held != wanted { target.update(repeating: 0, count: x.count * y.count) }
        guard !held.isEmpty else { return }
        let pixels = scratch.octets(.classes, atLeast: held.count)
        try reader.readClasses(band, held, into: pixels, stride: held.width)
        // Sentinel-2's classes have half the resolution of its finest bands.
        let first = x.count { $0 < 0 }
        let inside = first..<x.count { $0 < Double(band.grid.columns) }
        let phase = inside.count > 1 && columns[first + 1] != columns[first] ? 1 : 0
        let isDoubled =
            !inside.isEmpty && inside.allSatisfy { columns[$0] == columns[first] + ($0 - first + phase) / 2 }
        let others = columns.indices.filter {
            !(isDoubled && inside.contains($0)) && (held.x..<held.endX).contains(columns[$0])
        }
        for (row, sourceRow) in rows.enumerated() where sourceRow >= held.y && sourceRow < held.endY {
            let line = pixels + (sourceRow - held.y) * held.width - held.x
            let out = target + row * x.count
            if row > 0, rows[row - 1] == sourceRow {
                out.update(from: out - x.count, count: x.count)
            } else {
                if isDoubled { arb_double_classes(line + columns[first], phase, out + first, inside.count) }
                for column in others { out[column] = line[columns[column]] }
            }
        }
    }

    /// Samples by which a coordinate may miss an edge and still lie on it.
    private static let edge = 1e-3

    /// Whether a coordinate lies on an axis of `count` samples or up to `reach` samples beside it. Both ends
    /// do: a pixel whose centre is on the edge is half covered, which is enough (Grid.md: less than half
    /// valid is nodata); in degrees its centre comes out on either side.
    private static func lies(_ place: Double, on count: Int, reach: Double = edge) -> Bool {
        place >= -reach && place <= Double(count) + reach
    }

    /// The sample at a coordinate, the outermost one beside the axis. A number before or after them all where
    /// the coordinate is out of reach or not finite.
    private static func nearest(_ place: Double, of count: Int, reach: Double = edge) -> Int {
        guard lies(place, on: count, reach: reach) else { return place < 0 ? -1 : count }
        let sample = Int(place) < count ? Int(place) : count - 1
        return sample < 0 ? 0 : sample
    }

    /// The class at a coordinate. Where bands do not end with a whole sample of the classification, it may
    /// end before them.
    private static func nearestClass(_ place: Double, of count: Int) -> Int {
        nearest(place, of: count, reach: 1)
    }

    /// Marks with 1 the pixels of `window` whose centre lies inside `grid` or on its edge, with 0 the others.
    ///
    /// - Returns: how many lie inside.
    func coverage(of grid: Grid, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>) throws
        -> Int
    {
        switch try place(window, in: grid) {
        case .aligned(let source):
            let held = source.intersection(grid.window)
            target.update(repeating: held == source ? 1 : 0, count: window.count)
            guard held != source else { return held.count }
            for row in held.y..<max(held.y, held.endY) {
                (target + (row - source.y) * window.width + held.x - source.x).update(
                    repeating: 1, count: held.width)
            }
            return held.count
        case .axis(let x, let y):
            let columns = x.map { Self.lies($0, on: grid.columns) }
            let rows = y.map { Self.lies($0, on: grid.rows) }
            for row in rows.indices {
                for column in columns.indices {
                    target[row * window.width + column] = rows[row] && columns[column] ? 1 : 0
                }
            }
            return rows.count(where: { $0 }) * columns.count(where: { $0 })
        case .free(let xs, let ys):
            return arb_mark_within(xs, ys, window.count, Self.extent(of: grid, grownBy: Self.edge), target)
        }
    }
}
