/// The ground under the valid pixels of a field. In a blob it follows the field's record and values.
public struct AreaSum {
    /// Square metres, and the sum of value times square metres.
    public internal(set) var (area, total) = (0.0, 0.0)
    /// The shares of all pixels, also of those without a value.
    public internal(set) var pixels = 0.0
    /// Square metres by value, where the mode is wanted.
    var areas: [Float: Double] = [:]

    public init() {}

    /// The key under which a task lists the part of a field that has no class.
    public static let unclassified = Float.infinity

    /// Adds ground that no task has measured.
    public mutating func addUnseen(squareMetres: Double) { area += squareMetres }

    /// The value with the largest area; the lowest of equals.
    public var mode: Float? { areas.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key }

    /// Whole numbers count as they are. Others keep three digits, or each pixel would have an entry.
    static func bin(_ value: Float) -> Float {
        value == value.rounded() ? value + 0 : Float(bitPattern: (value.bitPattern + 0x1000) & ~0x1FFF)
    }

    var numbers: [Double] {
        [area, total, pixels] + areas.sorted { $0.key < $1.key }.flatMap { [Double($0.key), $0.value] }
    }

    /// Adds the `numbers` of a task.
    ///
    /// - Returns: false when they are damaged.
    public mutating func add(_ numbers: [Double]) -> Bool {
        guard numbers.count >= 3, numbers.count % 2 == 1, numbers.allSatisfy(\.isFinite) else { return false }
        (area, total) = (area + numbers[0], total + numbers[1])
        pixels += numbers[2]
        for place in stride(from: 3, to: numbers.count, by: 2) {
            areas[Float(numbers[place]), default: 0] += numbers[place + 1]
        }
        return true
    }
}
