import Basics
import CKernels
import Formats
import Projection
import Requests

/// Resamples source bands to windows of the output grid, or copies them if the pixel grids are aligned.
final class BandSampler {
    let reader: SourceReader
    let scratch: Scratch
    /// Whether pixels in the corner of a raster take the value of the sample there (`CornerPixels`).
    var fillsCorners = false
    /// The number of rows whose float32 coordinates share an origin, which affects rounding (`TaskDepth`).
    var stripRows = Grid.blockEdge
    private let outputGrid: Grid
    private var transforms: [CRS: CoordinateTransform] = [:]
    /// The window and source grid whose coordinates are in `scratch`. A scene's bands usually share them.
    private var lastMapped: (window: PixelWindow, sourceGrid: Grid)?

    init(job outputGrid: Grid, reader: SourceReader, scratch: Scratch) {
        self.outputGrid = outputGrid
        self.reader = reader
        self.scratch = scratch
    }

    /// How a window of the output grid maps to a source grid.
    enum GridRelation {
        /// The grids are aligned, and this is the window in source pixels.
        case aligned(PixelWindow)
        /// The grids share a CRS, so columns and rows map independently. The values are the pixel centres in
        /// source pixels.
        case separable(x: [Double], y: [Double])
        /// The CRS differs. The buffers hold the source coordinates of each pixel centre until the next call.
        case reprojected(UnsafeMutablePointer<Double>, UnsafeMutablePointer<Double>)
    }

    func relation(_ window: PixelWindow, in sourceGrid: Grid) throws -> GridRelation {
        if let offset = outputGrid.offset(in: sourceGrid) {
            return .aligned(window.offset(x: offset.x, y: offset.y))
        }
        if sourceGrid.crs == outputGrid.crs {
            let x = (window.x..<window.endX).map { column -> Double in
                let distance = (Double(column) + 0.5) * outputGrid.pixelWidth
                return (outputGrid.originX + distance - sourceGrid.originX) / sourceGrid.pixelWidth
            }
            let y = (window.y..<window.endY).map { row -> Double in
                let distance = (Double(row) + 0.5) * outputGrid.pixelHeight
                return (sourceGrid.originY - outputGrid.originY + distance) / sourceGrid.pixelHeight
            }
            return .separable(x: x, y: y)
        }
        let xs = scratch.doubles(.coordinateX, atLeast: window.count)
        let ys = scratch.doubles(.coordinateY, atLeast: window.count)
        if let lastMapped, lastMapped == (window, sourceGrid) { return .reprojected(xs, ys) }
        lastMapped = nil
        let coordinates = Coordinates(
            job: outputGrid, source: sourceGrid, transform: try transform(to: sourceGrid.crs))
        try coordinates.fill(window, xs, ys)
        lastMapped = (window, sourceGrid)
        return .reprojected(xs, ys)
    }

    private func transform(to crs: CRS) throws -> CoordinateTransform {
        if let known = transforms[crs] { return known }
        let made = try CoordinateTransform(from: outputGrid.crs, to: crs)
        transforms[crs] = made
        return made
    }

    /// Returns the size of a job pixel in pixels of `grid`, measured at its centre. The smaller axis counts.
    func ratio(to grid: Grid) throws -> Double {
        guard grid.crs != outputGrid.crs else {
            return min(outputGrid.pixelWidth / grid.pixelWidth, outputGrid.pixelHeight / grid.pixelHeight)
        }
        let centre = grid.bounds.centre
        let back = try CoordinateTransform(from: grid.crs, to: outputGrid.crs)
        var x = [centre.x, centre.x + grid.pixelWidth, centre.x]
        var y = [centre.y, centre.y, centre.y + grid.pixelHeight]
        back.transform(x: &x, y: &y)
        let across = ((x[1] - x[0]) * (x[1] - x[0]) + (y[1] - y[0]) * (y[1] - y[0])).squareRoot()
        let down = ((x[2] - x[0]) * (x[2] - x[0]) + (y[2] - y[0]) * (y[2] - y[0])).squareRoot()
        let ratio = min(outputGrid.pixelWidth / across, outputGrid.pixelHeight / down)
        return ratio.isFinite ? ratio : 1
    }

    /// Fills `target` (`window.count` floats, row by row) with the band's DN; NaN where it has none.
    ///
    /// - Parameter hidden: the masked samples to exclude from interpolation and averaging, if any.
    func sample(
        _ band: SampledBand, _ window: PixelWindow, _ method: Resampling, without hidden: SampleMask?,
        into target: UnsafeMutablePointer<Float>
    ) throws {
        let hidden = method == .nearest ? nil : hidden
        if method.isByArea, outputGrid.offset(in: band.grid) == nil {
            lastMapped = nil
            let transform = band.grid.crs == outputGrid.crs ? nil : try transform(to: band.grid.crs)
            return try AreaResampler(band, window, of: outputGrid, by: transform, scratch: scratch)
                .fill(target, from: reader, without: hidden)
        }
        switch try relation(window, in: band.grid) {
        case .aligned(let source):
            let inBounds = source.intersection(band.grid.window)
            if inBounds != source { target.update(repeating: .nan, count: window.count) }
            guard !inBounds.isEmpty else { return }
            let start = target + (inBounds.y - source.y) * window.width + inBounds.x - source.x
            try band.read(
                inBounds, into: start, stride: window.width, from: reader, scratch: scratch,
                without: band.factor > 1 ? hidden : nil)
        case .separable(let x, let y):
            try sampleSeparable(band, x, y, method, hidden, target)
            snapToIntegers(target, window, band)
        case .reprojected(let xs, let ys):
            try sampleAtCoordinates(band, xs, ys, window.count, width: window.width, method, hidden, target)
            snapToIntegers(target, window, band)
        }
    }

    /// Removes rounding errors, so that a mean of equal integers is exact. Where reflectance is 0, an index
    /// would otherwise be computed from those errors.
    private func snapToIntegers(
        _ target: UnsafeMutablePointer<Float>, _ window: PixelWindow, _ band: SampledBand
    ) {
        if band.band.sample.isInteger { arb_settle(target, window.count) }
    }

    /// Decodes the blocks of an aligned band in advance, except those that another thread is decoding.
    func decodeAhead(_ band: SampledBand, _ window: PixelWindow) throws {
        guard band.factor == 1, let offset = outputGrid.offset(in: band.grid) else { return }
        let source = window.offset(x: offset.x, y: offset.y)
        try reader.decodeAhead(band.band, source.intersection(band.grid.window))
    }

    /// Whether the classes of a window can be read without waiting for a server.
    func isLocal(_ classes: Band, _ window: PixelWindow) throws -> Bool {
        guard let wanted = try samples(of: classes.grid, for: window, nil) else { return true }
        return try reader.isLocal(classes, wanted.intersection(classes.grid.window))
    }

    /// Returns the window of source samples that an output window needs, or nil if there are none.
    ///
    /// - Parameter method: is nil for class codes, which are not interpolated.
    func samples(of sourceGrid: Grid, for window: PixelWindow, _ method: Resampling?) throws -> PixelWindow? {
        let halo = method == .cubic ? 2 : 1
        switch try relation(window, in: sourceGrid) {
        case .aligned(let source): return source
        case .reprojected(let xs, let ys): return Self.box(xs, ys, window.count, in: sourceGrid, halo: halo)
        case .separable(let x, let y):
            func ends(_ centres: [Double]) -> (first: Int, count: Int) {
                let (first, last) = (centres[0], centres[centres.count - 1])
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

    private func sampleSeparable(
        _ band: SampledBand, _ x: [Double], _ y: [Double], _ method: Resampling, _ hidden: SampleMask?,
        _ target: UnsafeMutablePointer<Float>
    ) throws {
        guard method == .bilinear else {
            let count = x.count * y.count
            lastMapped = nil
            let xs = scratch.doubles(.coordinateX, atLeast: count)
            let ys = scratch.doubles(.coordinateY, atLeast: count)
            for row in y.indices {
                for column in x.indices {
                    xs[row * x.count + column] = x[column]
                    ys[row * x.count + column] = y[row]
                }
            }
            return try sampleAtCoordinates(band, xs, ys, count, width: x.count, method, hidden, target)
        }
        let columns = x.map(Neighbours.init)
        let rows = y.map(Neighbours.init)
        guard
            let source = try load(
                band, left: columns[0].first, right: columns[columns.count - 1].first + 1, top: rows[0].first,
                bottom: rows[rows.count - 1].first + 1, without: hidden)
        else { return target.update(repeating: .nan, count: x.count * y.count) }
        let window = source.window
        let pixels = source.pixels
        let first = columns.map { Int32(clamping: $0.first - window.x) }
        let weights = columns.map(\.weight)
        let values = scratch.floats(.rowValues, atLeast: window.width + 2)
        let sums = scratch.floats(.rowWeights, atLeast: window.width + 2)
        for (row, neighbours) in rows.enumerated() {
            arb_bilinear_row(
                pixels, window.width, Int32(window.width), Int32(window.height), first, weights,
                Int32(clamping: neighbours.first - window.y), neighbours.weight, target + row * x.count,
                x.count,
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

    /// Returns the outermost sample if a coordinate lies between its centre and the edge. If that holds on
    /// both axes, no other sample is available (`CornerPixels`).
    private static func edgeSample(_ position: Double, of count: Int) -> Int? {
        guard isOnAxis(position, on: count) else { return nil }
        return position < 0.5 ? 0 : position > Double(count) - 0.5 ? count - 1 : nil
    }

    /// The two samples that a coordinate lies between, and the weight of the second.
    private struct Neighbours {
        let first: Int
        let weight: Float

        /// - Parameter coordinate: the position in samples from the raster's outer edge. It snaps to a
        ///   sample's centre if it is within a millionth of it.
        init(_ coordinate: Double) {
            let position = max(-1e9, min(1e9, coordinate - 0.5))
            let near = position.rounded()
            let exact = abs(position - near) < 1e-6
            first = Int(exact ? near : position.rounded(.down))
            weight = exact ? 0 : Float(position - position.rounded(.down))
        }
    }

    private func sampleAtCoordinates(
        _ band: SampledBand, _ xs: UnsafeMutablePointer<Double>, _ ys: UnsafeMutablePointer<Double>,
        _ count: Int, width: Int, _ method: Resampling, _ hidden: SampleMask?,
        _ target: UnsafeMutablePointer<Float>
    ) throws {
        let halo = method == .cubic ? 2 : 1
        let box = Self.box(xs, ys, count, in: band.grid, halo: halo)
        // The pixels of a coarse mosaic lie far apart, so splitting the work loads fewer samples at once.
        if method == .nearest, count > 1, let box, Double(box.width) * Double(box.height) > 0x1p21 {
            let half = count / 2
            try sampleAtCoordinates(band, xs, ys, half, width: width, method, hidden, target)
            return try sampleAtCoordinates(
                band, xs + half, ys + half, count - half, width: width, method, hidden, target + half)
        }
        guard let box,
            let source = try load(
                band, left: box.x, right: box.endX - 1, top: box.y, bottom: box.endY - 1, without: hidden)
        else { return target.update(repeating: .nan, count: count) }
        let window = source.window
        let pixels = source.pixels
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
            guard let inBounds = near?.intersection(window), !inBounds.isEmpty else {
                (target + first).update(repeating: .nan, count: length)
                continue
            }
            arb_from_centre(xs + first, Double(inBounds.x), x, length)
            arb_from_centre(ys + first, Double(inBounds.y), y, length)
            kernel(
                pixels + (inBounds.y - window.y) * window.width + inBounds.x - window.x, window.width,
                Int32(inBounds.width), Int32(inBounds.height), x, y, target + first, length)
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
        _ band: SampledBand, left: Int, right: Int, top: Int, bottom: Int, without hidden: SampleMask?
    ) throws -> (window: PixelWindow, pixels: UnsafeMutablePointer<Float>)? {
        let wanted = PixelWindow(x: left, y: top, width: right - left + 1, height: bottom - top + 1)
        let inBounds = wanted.intersection(band.grid.window)
        guard !inBounds.isEmpty else { return nil }
        let pixels = scratch.floats(.source, atLeast: inBounds.count)
        try band.read(
            inBounds, into: pixels, stride: inBounds.width, from: reader, scratch: scratch, without: hidden)
        return (inBounds, pixels)
    }

    /// Fills `target` (`window.count` bytes) with the classes at the pixel centres; 0 (no data) outside the
    /// band.
    func sampleClasses(_ band: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>) throws {
        switch try relation(window, in: band.grid) {
        case .aligned(let source) where band.grid.window.contains(source):
            try reader.readClasses(band, source, into: target, stride: window.width)
        case .aligned(let source):
            try sampleSeparableClasses(
                band, (source.x..<source.endX).map { Double($0) + 0.5 },
                (source.y..<source.endY).map { Double($0) + 0.5 }, into: target)
        case .separable(let x, let y): try sampleSeparableClasses(band, x, y, into: target)
        case .reprojected(let xs, let ys):
            target.update(repeating: 0, count: window.count)
            guard let box = Self.box(xs, ys, window.count, in: band.grid, halo: 1) else { return }
            let inBounds = box.intersection(band.grid.window)
            guard !inBounds.isEmpty else { return }
            let pixels = scratch.uint8s(.classes, atLeast: inBounds.count)
            try reader.readClasses(band, inBounds, into: pixels, stride: inBounds.width)
            countUp(to: window.count) { index in
                let x = Self.nearestClass(xs[index], of: band.grid.columns) - inBounds.x
                let y = Self.nearestClass(ys[index], of: band.grid.rows) - inBounds.y
                guard x >= 0, y >= 0, x < inBounds.width, y < inBounds.height else { return }
                target[index] = pixels[y * inBounds.width + x]
            }
        }
    }

    /// Fills the rows of `target`, `x.count` bytes each, with the classes at the crossings of two axes.
    private func sampleSeparableClasses(
        _ band: Band, _ x: [Double], _ y: [Double], into target: UnsafeMutablePointer<UInt8>
    ) throws {
        let columns = x.map { Self.nearestClass($0, of: band.grid.columns) }
        let rows = y.map { Self.nearestClass($0, of: band.grid.rows) }
        let wanted = PixelWindow(
            x: columns[0], y: rows[0], width: columns[columns.count - 1] - columns[0] + 1,
            height: rows[rows.count - 1] - rows[0] + 1)
        let inBounds = wanted.intersection(band.grid.window)
        if inBounds != wanted { target.update(repeating: 0, count: x.count * y.count) }
        guard !inBounds.isEmpty else { return }
        let pixels = scratch.uint8s(.classes, atLeast: inBounds.count)
        try reader.readClasses(band, inBounds, into: pixels, stride: inBounds.width)
        // Sentinel-2's classes have half the resolution of its finest bands, so a kernel just doubles them.
        let first = x.count { $0 < 0 }
        let inside = first..<x.count { $0 < Double(band.grid.columns) }
        let phase = inside.count > 1 && columns[first + 1] != columns[first] ? 1 : 0
        let isDoubled =
            !inside.isEmpty && inside.allSatisfy { columns[$0] == columns[first] + ($0 - first + phase) / 2 }
        let remainingColumns = columns.indices.filter {
            !(isDoubled && inside.contains($0)) && (inBounds.x..<inBounds.endX).contains(columns[$0])
        }
        for (row, sourceRow) in rows.enumerated() where sourceRow >= inBounds.y && sourceRow < inBounds.endY {
            let line = pixels + (sourceRow - inBounds.y) * inBounds.width - inBounds.x
            let out = target + row * x.count
            if row > 0, rows[row - 1] == sourceRow {
                out.update(from: out - x.count, count: x.count)
            } else {
                if isDoubled { arb_double_classes(line + columns[first], phase, out + first, inside.count) }
                for column in remainingColumns { out[column] = line[columns[column]] }
            }
        }
    }

    /// The tolerance, in samples, within which a coordinate counts as lying on an edge.
    private static let edgeTolerance = 1e-3

    /// Returns whether a coordinate is on an axis of `count` samples, or at most `reach` samples beyond it.
    /// Both ends are inclusive, because a pixel centred on the edge is half covered and thus valid (Grid.md).
    /// With coordinates in degrees, rounding can put that centre on either side of the edge.
    private static func isOnAxis(_ position: Double, on count: Int, reach: Double = edgeTolerance) -> Bool {
        position >= -reach && position <= Double(count) + reach
    }

    /// Returns the nearest sample, or −1 or `count` if the coordinate is out of reach or not finite.
    private static func nearest(_ position: Double, of count: Int, reach: Double = edgeTolerance) -> Int {
        guard isOnAxis(position, on: count, reach: reach) else { return position < 0 ? -1 : count }
        let sample = Int(position) < count ? Int(position) : count - 1
        return sample < 0 ? 0 : sample
    }

    /// Returns the nearest sample of a classification band. It allows one extra sample, because the coarser
    /// classification may end slightly before the other bands.
    private static func nearestClass(_ position: Double, of count: Int) -> Int {
        nearest(position, of: count, reach: 1)
    }

    /// Marks with 1 the pixels of `window` whose centre lies inside `grid` or on its edge, with 0 the others.
    ///
    /// - Returns: how many lie inside.
    func coverage(of grid: Grid, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>) throws
        -> Int
    {
        switch try relation(window, in: grid) {
        case .aligned(let source):
            let inBounds = source.intersection(grid.window)
            target.update(repeating: inBounds == source ? 1 : 0, count: window.count)
            guard inBounds != source else { return inBounds.count }
            for row in inBounds.y..<max(inBounds.y, inBounds.endY) {
                (target + (row - source.y) * window.width + inBounds.x - source.x).update(
                    repeating: 1, count: inBounds.width)
            }
            return inBounds.count
        case .separable(let x, let y):
            let columns = x.map { Self.isOnAxis($0, on: grid.columns) }
            let rows = y.map { Self.isOnAxis($0, on: grid.rows) }
            for row in rows.indices {
                for column in columns.indices {
                    target[row * window.width + column] = rows[row] && columns[column] ? 1 : 0
                }
            }
            return rows.count(where: { $0 }) * columns.count(where: { $0 })
        case .reprojected(let xs, let ys):
            return arb_mark_within(
                xs, ys, window.count, Self.extent(of: grid, grownBy: Self.edgeTolerance), target)
        }
    }
}
