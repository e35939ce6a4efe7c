import Mosaic
import Synchronization

extension SourceReader {
    /// Of each band of a coding, `MaskCoding.ranks`. A job has one or two codings.
    private static let ranks = Mutex<[MaskCoding: [[UInt8]]]>([:])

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
