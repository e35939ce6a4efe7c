import Basics
import CKernels
import Formats
import Foundation
import Projection
import Requests

/// Applies a scene's cloud mask to source samples before they are resampled.
///
/// A resampled pixel is a mean of its neighbourhood, so a clear pixel beside a cloud would include some of
/// the cloud. Masked samples are therefore set to nodata first (Grid.md).
final class SampleMask {
    private let classification: Band
    private let table: [UInt8]
    private let reach: Double
    private let masksMixed: Bool
    /// Whether a masked sample was found since this flag was last read.
    private var foundMasked = false
    /// Transforms to the CRS of the classification, if it differs from that of the bands.
    private var transform: CoordinateTransform?

    /// - Parameters:
    ///   - table: 256 entries, 1 for the classes that are masked.
    ///   - reach: the buffer around masked pixels, in pixels of the classification.
    ///   - masksMixed: also masks the samples of a reduced resolution that include masked pixels around them.
    init(_ classification: Band, table: [UInt8], reach: Double, masksMixed: Bool) {
        self.masksMixed = masksMixed
        self.classification = classification
        self.table = table
        self.reach = reach
    }

    /// Returns 1 for the masked pixels of `window` and for those within `radius` of them. Class 0 is the edge
    /// of the data, not a cloud, and gets no buffer.
    static func grown(
        _ classes: UnsafePointer<UInt8>, _ window: PixelWindow, _ table: [UInt8], by radius: Double
    ) -> [UInt8] {
        var hidden = [UInt8](repeating: 0, count: window.count)
        arb_hidden_classes(classes, table, &hidden, window.count)
        DistanceTransform.grow(&hidden, width: window.width, height: window.height, radius: radius)
        arb_hidden_edge(classes, table[0], &hidden, window.count)
        return hidden
    }

    /// Returns the same rule for the mask of an adjoining tile, which may mask samples of this scene's
    /// pixels.
    func continued(by mask: Band) -> SampleMask {
        foundMasked = true
        return SampleMask(mask, table: table, reach: reach, masksMixed: masksMixed)
    }

    func takeFoundMasked() -> Bool {
        defer { foundMasked = false }
        return foundMasked
    }

    /// Sets the masked samples of a band of the same scene to NaN.
    ///
    /// - Parameters:
    ///   - pixels: the samples of `window`, which lies in the band's grid; rows are `stride` floats apart.
    func blank(
        _ pixels: UnsafeMutablePointer<Float>, _ window: PixelWindow, stride: Int, of band: Band,
        from reader: SourceReader, scratch: Scratch
    ) throws {
        let maskGrid = classification.grid
        let grid = band.grid
        guard maskGrid.crs == grid.crs else {
            return try blankReprojected(
                pixels, window, stride: stride, of: band, from: reader, scratch: scratch)
        }
        let reach = self.reach + mixedReach(of: band) * grid.pixelWidth / maskGrid.pixelWidth
        func clampedIndex(_ centre: Double, _ count: Int) -> Int {
            max(0, min(count - 1, Int(centre.rounded(.down))))
        }
        let columns = (window.x..<window.endX).map {
            clampedIndex(
                (grid.originX - maskGrid.originX + (Double($0) + 0.5) * grid.pixelWidth)
                    / maskGrid.pixelWidth,
                maskGrid.columns)
        }
        let rows = (window.y..<window.endY).map {
            clampedIndex(
                (maskGrid.originY - grid.originY + (Double($0) + 0.5) * grid.pixelHeight)
                    / maskGrid.pixelHeight,
                maskGrid.rows)
        }
        guard let left = columns.first, let right = columns.last, let top = rows.first, let bottom = rows.last
        else { return }
        let halo = Int(reach.rounded(.up))
        let maskWindow = PixelWindow(
            x: left - halo, y: top - halo, width: right - left + 1 + 2 * halo,
            height: bottom - top + 1 + 2 * halo
        ).intersection(maskGrid.window)
        let classes = scratch.uint8s(.classes, atLeast: maskWindow.count)
        try reader.readClasses(classification, maskWindow, into: classes, stride: maskWindow.width)
        guard arb_hidden_any(classes, table, maskWindow.count) else { return }
        foundMasked = true
        let hidden = Self.grown(classes, maskWindow, table, by: reach)
        for (row, classRow) in rows.enumerated() {
            let line = (classRow - maskWindow.y) * maskWindow.width - maskWindow.x
            arb_hidden_blank(pixels + row * stride, hidden, line, columns, columns.count)
        }
    }

    /// Sets a plane to 1 where the centre of a pixel of `grid` is masked, or within the buffer.
    func mark(
        _ plane: UnsafeMutablePointer<UInt8>, _ window: PixelWindow, of grid: Grid, from reader: SourceReader,
        scratch: Scratch
    ) throws {
        var centres = classification
        centres.grid = grid
        let pixels = scratch.floats(.unmasked, atLeast: window.count)
        pixels.update(repeating: 0, count: window.count)
        try blank(pixels, window, stride: window.width, of: centres, from: reader, scratch: scratch)
        for pixel in 0..<window.count { plane[pixel] = pixels[pixel].isNaN ? 1 : 0 }
    }

    /// Returns the distance from which a sample of a reduced resolution includes pixels, in its own widths.
    private func mixedReach(of band: Band) -> Double {
        masksMixed ? Double(band.reach) / Double(1 << (band.halvings ?? 0)) : 0
    }

    /// Sets masked samples to NaN if the mask and the band differ in CRS.
    private func blankReprojected(
        _ pixels: UnsafeMutablePointer<Float>, _ window: PixelWindow, stride: Int, of band: Band,
        from reader: SourceReader, scratch: Scratch
    ) throws {
        let maskGrid = classification.grid
        let transform = try transform ?? CoordinateTransform(from: band.grid.crs, to: maskGrid.crs)
        self.transform = transform
        var (xs, ys) = (
            [Double](repeating: 0, count: window.count), [Double](repeating: 0, count: window.count)
        )
        try xs.withUnsafeMutableBufferPointer { x in
            try ys.withUnsafeMutableBufferPointer { y in
                guard let x = x.baseAddress, let y = y.baseAddress else { return }
                try Coordinates(job: band.grid, source: maskGrid, transform: transform).fill(window, x, y)
            }
        }
        let step = window.width > 1 ? hypot(xs[1] - xs[0], ys[1] - ys[0]) : 1
        let reach = self.reach + (step.isFinite ? mixedReach(of: band) * step : 0)
        let halo = Int(reach.rounded(.up))
        let maskPixels = zip(xs, ys).map { x, y -> (x: Int, y: Int)? in
            guard x >= 0, y >= 0, x < Double(maskGrid.columns), y < Double(maskGrid.rows) else { return nil }
            return (Int(x), Int(y))
        }
        let insideMask = maskPixels.compactMap(\.self)
        guard let left = insideMask.map(\.x).min(), let right = insideMask.map(\.x).max(),
            let top = insideMask.map(\.y).min(),
            let bottom = insideMask.map(\.y).max()
        else { return }
        let maskWindow = PixelWindow(
            x: left - halo, y: top - halo, width: right - left + 1 + 2 * halo,
            height: bottom - top + 1 + 2 * halo
        ).intersection(maskGrid.window)
        let classes = scratch.uint8s(.classes, atLeast: maskWindow.count)
        try reader.readClasses(classification, maskWindow, into: classes, stride: maskWindow.width)
        let hidden = Self.grown(classes, maskWindow, table, by: reach)
        for (index, found) in maskPixels.enumerated() {
            guard let found, hidden[(found.y - maskWindow.y) * maskWindow.width + found.x - maskWindow.x] != 0
            else { continue }
            foundMasked = true
            pixels[index / window.width * stride + index % window.width] = .nan
        }
    }
}
