import Mosaic
import Synchronization

extension SourceReader {
    /// Of each band of a coding, `MaskCoding.ranks`. A job has one or two codings.
    private static let ranks = Mutex<[MaskCoding: [[UInt8]]]>([:])

    /// For each class its place among all, from clear land to the one that hides most.
    private static let severity = (0...UInt8.max).map {
        [4, 5, 7, 2, 6, 11, 8, 3, 10, 9, 1, 0].firstIndex(of: $0) ?? 12
    }

    /// Reads `window` of a mask that lies in several files as SCL classes. Beyond its edge a part has no
    /// data.
    func readParts(
        of mask: Band, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>, stride: Int
    ) throws {
        var first = mask
        first.parts = nil
        try readClasses(first, window, into: target, stride: stride)
        for part in mask.parts ?? [] where !window.isEmpty {
            let (own, other, severity) = (mask.grid, part.grid, Self.severity)
            func places(_ pixels: Range<Int>, _ shift: Double, _ size: Double, _ otherSize: Double) -> [Int] {
                pixels.map {
                    Int(min(1e9, max(-1, (shift + (Double($0) + 0.5) * size) / otherSize)).rounded(.down))
                }
            }
            let columns = places(
                window.x..<window.endX, own.originX - other.originX, own.pixelWidth, other.pixelWidth)
            let rows = places(
                window.y..<window.endY, other.originY - own.originY, own.pixelHeight, other.pixelHeight)
            let held = other.windowCovering(own.bounds(of: window)).intersection(other.window)
            var classes = [UInt8](repeating: 0, count: held.count)
            if !held.isEmpty { try readClasses(part, held, into: &classes, stride: held.width) }
            for (row, y) in rows.enumerated() {
                for (column, x) in columns.enumerated() {
                    let isInside = x >= held.x && x < held.endX && y >= held.y && y < held.endY
                    let (found, place) = (
                        isInside ? classes[(y - held.y) * held.width + x - held.x] : 0, row * stride + column
                    )
                    if severity[Int(found)] > severity[Int(target[place])] { target[place] = found }
                }
            }
        }
    }

    /// Reads `window` of a mask with flags as SCL classes.
    func decode(
        _ mask: Band, by coding: MaskCoding, _ window: PixelWindow, into target: UnsafeMutablePointer<UInt8>,
        stride: Int
    ) throws {
        let tables = Self.ranks.withLock { known in
            if known[coding] == nil {
                if known.count >= 64 { known = [:] }
                known[coding] = coding.bands.map(coding.ranks)
            }
            return known[coding] ?? []
        }
        // No data and numbers beyond the tables go before all flags.
        let classes = [MaskCoding.Meaning.nodata, .unknown].map(\.sclClass) + coding.classes
        var first = [UInt8](repeating: UInt8(classes.count - 1), count: window.count)
        var numbers = [Float](repeating: 0, count: window.count)
        for (number, table) in zip(coding.bands, tables) {
            var band = mask
            band.number = number ?? mask.number
            try numbers.withUnsafeMutableBufferPointer {
                if let start = $0.baseAddress { try read(band, window, into: start, stride: window.width) }
            }
            for place in numbers.indices {
                let value = numbers[place]
                let rank =
                    value.isNaN ? 0 : value >= 0 && value < Float(table.count) ? table[Int(value)] + 2 : 1
                first[place] = min(first[place], rank)
            }
        }
        for row in 0..<window.height {
            for column in 0..<window.width {
                target[row * stride + column] = classes[Int(first[row * window.width + column])]
            }
        }
    }
}
