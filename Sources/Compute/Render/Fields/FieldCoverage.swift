import Basics
import CKernels
import Plans

/// Holds the fraction of each pixel that each field in a task's window covers.
struct FieldCoverage {
    /// One field within the window.
    struct Part {
        let box: PixelWindow
        /// The field's area in pixels, if no other task covers it.
        let wholeArea: Double?
        fileprivate let start: Int
    }

    /// `arb_field_moments` reads rows in groups of this many pixels.
    static let lanes = 8
    private static let maxWeights = 3 << 20
    private static let stripRows = 64

    private(set) var parts: [Part] = []
    private var weights: [Float] = []
    private let window: PixelWindow

    /// Returns nil if overlapping fields would take too much memory. That depends on the plan alone, so all
    /// nodes round alike.
    init?(of fields: FieldOutlines, in task: MosaicTask) {
        window = task.window
        let numbers = fields.fields(in: window)
        var count = 0
        for field in numbers {
            let whole = fields.window(of: field)
            let box = whole.intersection(window)
            parts.append(
                Part(box: box, wholeArea: window.contains(whole) ? fields.areas[field] : nil, start: count))
            count += Self.paddedWidth(box) * box.height
        }
        guard count <= Self.maxWeights else { return nil }
        var weights = [Float](repeating: 0, count: count)
        var shares = [Double](repeating: 0, count: (window.width + 1) * Self.stripRows)
        for (field, part) in zip(numbers, parts) {
            let box = part.box
            for top in stride(from: box.y, to: box.endY, by: Self.stripRows) {
                let strip = PixelWindow(
                    x: box.x, y: top, width: box.width, height: min(Self.stripRows, box.endY - top))
                guard fields.cover(field, strip, shares: &shares) else { continue }
                for row in 0..<strip.height {
                    let start = part.start + (top - box.y + row) * Self.paddedWidth(box)
                    weights.withUnsafeMutableBufferPointer { weights in
                        shares.withUnsafeBufferPointer { shares in
                            let first = row * (box.width + 1)
                            for column in 0..<box.width {
                                weights[start &+ column] = Float(shares[first &+ column])
                            }
                        }
                    }
                }
            }
        }
        self.weights = weights
    }

    private static func paddedWidth(_ box: PixelWindow) -> Int { (box.width + lanes - 1) / lanes * lanes }

    var byteCount: Int { 4 * weights.count + MemoryLayout<Part>.stride * parts.capacity }

    /// Measures a field on the window's planes, which must have `lanes` spare pixels at their end.
    func moments(of part: Part, _ values: UnsafePointer<Float>, _ reasons: UnsafePointer<UInt8>)
        -> arb_field_totals
    {
        let first = (part.box.y - window.y) * window.width + part.box.x - window.x
        return weights.withUnsafeBufferPointer { weights in
            let field = arb_field_weights(
                weights: weights.baseAddress?.advanced(by: part.start), columns: Self.paddedWidth(part.box),
                rows: part.box.height)
            return arb_field_moments(field, values + first, reasons + first, window.width)
        }
    }
}

extension FieldOutlines {
    /// Computes the fraction of each pixel that a field covers. Each row of `shares` has one extra column.
    ///
    /// - Returns: whether any pixel is covered.
    func cover(_ field: Int, _ window: PixelWindow, shares: UnsafeMutablePointer<Double>) -> Bool {
        withVertices(of: field) { x, y, ends in
            arb_field_shares(
                x, y, ends.baseAddress, ends.count, Double(window.x), Double(window.y), window.width,
                window.height, Self.minCoverage(ofArea: areas[field]), shares) != 0
        }
    }
}
