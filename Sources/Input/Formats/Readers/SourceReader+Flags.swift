import Basics
import Requests
import Threads

/// Translates cloud masks with bit flags or in several files to Sentinel-2 scene classes (SCL).
extension SourceReader {
    /// Caches the lookup tables of `MaskCoding.ranks` for each band of a coding. A job has one or two
    /// codings.
    private static let ranks = SharedCache<MaskCoding, [[UInt8]]>(limit: 64)

    /// The rank of each class, from clear land to nodata. Where mask files disagree, the higher rank wins.
    private static let severity = (0...UInt8.max).map {
        [4, 5, 7, 2, 6, 11, 8, 3, 10, 9, 1, 0].firstIndex(of: $0) ?? 12
    }

    /// Reads `window` of a mask that consists of several files. Pixels outside any of them are nodata.
    func readParts(
        of mask: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>, stride: Int
    ) throws {
        var first = mask
        first.parts = nil
        try readClasses(first, window, into: target, stride: stride)
        for part in mask.parts ?? [] where !window.isEmpty {
            let grid = mask.grid
            let partGrid = part.grid
            let severity = Self.severity
            func partPixels(_ pixels: Range<Int>, _ shift: Double, _ size: Double, _ otherSize: Double)
                -> [Int]
            {
                pixels.map {
                    Int(min(1e9, max(-1, (shift + (Double($0) + 0.5) * size) / otherSize)).rounded(.down))
                }
            }
            let columns = partPixels(
                window.x..<window.endX, grid.originX - partGrid.originX, grid.pixelWidth, partGrid.pixelWidth)
            let rows = partPixels(
                window.y..<window.endY, partGrid.originY - grid.originY, grid.pixelHeight,
                partGrid.pixelHeight)
            let covered = partGrid.windowCovering(grid.bounds(of: window)).intersection(partGrid.window)
            var classes = [UInt8](repeating: 0, count: covered.count)
            if !covered.isEmpty { try readClasses(part, covered, into: &classes, stride: covered.width) }
            for (row, y) in rows.enumerated() {
                for (column, x) in columns.enumerated() {
                    let isInside = x >= covered.x && x < covered.endX && y >= covered.y && y < covered.endY
                    let found = isInside ? classes[(y - covered.y) * covered.width + x - covered.x] : 0
                    let offset = row * stride + column
                    if severity[Int(found)] > severity[Int(target[offset])] { target[offset] = found }
                }
            }
        }
    }

    /// Reads `window` of a mask with flags as SCL classes.
    func decode(
        _ mask: Band, by coding: MaskCoding, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>,
        stride: Int
    ) throws {
        let tables = Self.ranks.value(for: coding) { coding.bands.map(coding.ranks) }
        // The lowest rank wins. Nodata is 0 and a value beyond the tables 1, so the flags begin at 2.
        let classes = [MaskCoding.Meaning.nodata, .unknown].map(\.sclClass) + coding.classes
        var bestRanks = [UInt8](repeating: UInt8(classes.count - 1), count: window.count)
        var numbers = [Float](repeating: 0, count: window.count)
        for (number, table) in zip(coding.bands, tables) {
            var band = mask
            band.number = number ?? mask.number
            try numbers.withUnsafeMutableBufferPointer {
                if let start = $0.baseAddress { try read(band, window, into: start, stride: window.width) }
            }
            for index in numbers.indices {
                let value = numbers[index]
                let rank =
                    value.isNaN ? 0 : value >= 0 && value < Float(table.count) ? table[Int(value)] + 2 : 1
                bestRanks[index] = min(bestRanks[index], rank)
            }
        }
        for row in 0..<window.height {
            for column in 0..<window.width {
                target[row * stride + column] = classes[Int(bestRanks[row * window.width + column])]
            }
        }
    }
}
