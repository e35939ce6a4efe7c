import CKernels
import Foundation
import Mosaic

/// A scene's classification beside its bands: samples that it hides must not reach the pixels around them.
///
/// A resampled pixel is a mean of its neighbourhood. Beside a cloud it would show a part of the cloud, though
/// its own class is clear; so hidden samples are no data to the kernels (Clouds.md,
/// Neighbours).
final class HiddenSamples {
    private let classification: Band
    private let table: [UInt8]
    private let reach: Double
    /// Whether one was met since the last `takeMet`.
    private var met = false
    /// To the classification's coordinate system, where that is another one than the bands'.
    private var transform: CoordinateTransform?

    /// - Parameters:
    ///   - table: 256 entries, 1 for the classes that are hidden.
    ///   - reach: how far they hide what is around them, in pixels of the classification.
    init(_ classification: Band, table: [UInt8], reach: Double) {
        self.classification = classification
        self.table = table
        self.reach = reach
    }

    /// The hidden pixels of `window`, 1 each, with those within `radius` pixels of them. Class 0 is the edge
    /// of the data, not a cloud, and does not grow.
    static func grown(
        _ classes: UnsafePointer<UInt8>, _ window: PixelWindow, _ table: [UInt8], by radius: Double
    ) -> [UInt8] {
        var hidden = [UInt8](repeating: 0, count: window.count)
        arb_hidden_classes(classes, table, &hidden, window.count)
        DistanceTransform.grow(&hidden, width: window.width, height: window.height, radius: radius)
        arb_hidden_edge(classes, table[0], &hidden, window.count)
        return hidden
    }

    /// Returns the same rule for the mask of an adjoining tile, which may hide samples of this scene's
    /// pixels.
    func continued(by mask: Band) -> HiddenSamples {
        met = true
        return HiddenSamples(mask, table: table, reach: reach)
    }

    func takeMet() -> Bool {
        defer { met = false }
        return met
    }

    /// Makes NaN of the hidden ones among samples of a band of the same scene.
    ///
    /// - Parameters:
    ///   - pixels: the samples of `window`, which lies in the band's grid; rows are `stride` floats apart.
    func blank(
        _ pixels: UnsafeMutablePointer<Float>, _ window: PixelWindow, stride: Int, of band: Band,
        from reader: SourceReader, scratch: Scratch
    ) throws {
        let (own, grid) = (classification.grid, band.grid)
        guard own.crs == grid.crs else {
            return try blankAcross(pixels, window, stride: stride, of: band, from: reader, scratch: scratch)
        }
        // Samples of a halved band have a part of what lies around them.
        let whole = grid.pixelWidth / Double(1 << (band.halvings ?? 0))
        let reach = self.reach + Double(band.reach) * whole / own.pixelWidth
        func place(_ centre: Double, _ count: Int) -> Int {
            max(0, min(count - 1, Int(centre.rounded(.down))))
        }
        let columns = (window.x..<window.endX).map {
            place(
                (grid.originX - own.originX + (Double($0) + 0.5) * grid.pixelWidth) / own.pixelWidth,
                own.columns)
        }
        let rows = (window.y..<window.endY).map {
            place(
                (own.originY - grid.originY + (Double($0) + 0.5) * grid.pixelHeight) / own.pixelHeight,
                own.rows)
        }
        guard let left = columns.first, let right = columns.last, let top = rows.first, let bottom = rows.last
        else { return }
        let halo = Int(reach.rounded(.up))
        let held = PixelWindow(
            x: left - halo, y: top - halo, width: right - left + 1 + 2 * halo,
            height: bottom - top + 1 + 2 * halo
        ).intersection(own.window)
        let classes = scratch.octets(.classes, atLeast: held.count)
        try reader.readClasses(classification, held, into: classes, stride: held.width)
        guard arb_hidden_any(classes, table, held.count) else { return }
        met = true
        let hidden = Self.grown(classes, held, table, by: reach)
        for (row, classRow) in rows.enumerated() {
            let line = (classRow - held.y) * held.width - held.x
            arb_hidden_blank(pixels + row * stride, hidden, line, columns, columns.count)
        }
    }

    /// The same with a mask in another coordinate system than the band's.
    private func blankAcross(
        _ pixels: UnsafeMutablePointer<Float>, _ window: PixelWindow, stride: Int, of band: Band,
        from reader: SourceReader, scratch: Scratch
    ) throws {
        let own = classification.grid
        let transform = try transform ?? CoordinateTransform(from: band.grid.crs, to: own.crs)
        self.transform = transform
        var (xs, ys) = (
            [Double](repeating: 0, count: window.count), [Double](repeating: 0, count: window.count)
        )
        try xs.withUnsafeMutableBufferPointer { x in
            try ys.withUnsafeMutableBufferPointer { y in
                guard let x = x.baseAddress, let y = y.baseAddress else { return }
                try Coordinates(job: band.grid, source: own, transform: transform).fill(window, x, y)
            }
        }
        // A halved band's samples have a part of what lies around them; a step between two tells how far.
        let step = window.width > 1 ? hypot(xs[1] - xs[0], ys[1] - ys[0]) : 1
        let reach =
            self.reach + (step.isFinite ? Double(band.reach) / Double(1 << (band.halvings ?? 0)) * step : 0)
        let halo = Int(reach.rounded(.up))
        let places = zip(xs, ys).map { x, y -> (x: Int, y: Int)? in
            guard x >= 0, y >= 0, x < Double(own.columns), y < Double(own.rows) else { return nil }
            return (Int(x), Int(y))
        }
        let known = places.compactMap(\.self)
        guard let left = known.map(\.x).min(), let right = known.map(\.x).max(),
            let top = known.map(\.y).min(),
            let bottom = known.map(\.y).max()
        else { return }
        let held = PixelWindow(
            x: left - halo, y: top - halo, width: right - left + 1 + 2 * halo,
            height: bottom - top + 1 + 2 * halo
        ).intersection(own.window)
        let classes = scratch.octets(.classes, atLeast: held.count)
        try reader.readClasses(classification, held, into: classes, stride: held.width)
        let hidden = Self.grown(classes, held, table, by: reach)
        for (place, found) in places.enumerated() {
            guard let found, hidden[(found.y - held.y) * held.width + found.x - held.x] != 0 else { continue }
            met = true
            pixels[place / window.width * stride + place % window.width] = .nan
        }
    }
}
