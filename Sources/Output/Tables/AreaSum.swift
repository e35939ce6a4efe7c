/// Accumulates the ground area of a field's valid pixels for zonal statistics. In a task's result it follows
/// the field's record and values.
public struct AreaSum {
    /// The area in square metres, and the sum of each value times its area.
    public package(set) var (area, total) = (0.0, 0.0)
    /// The sum of the coverage fractions of all pixels, including nodata.
    public package(set) var pixels = 0.0
    /// The area of each value in square metres. It is filled only if the mode is requested.
    package var areas: [Float: Double] = [:]

    public init() {}

    /// The key under which a task lists the part of a field that has no class.
    public static let unclassified = Float.infinity

    /// Adds an area that no task has measured.
    public mutating func addUnseen(squareMetres: Double) { area += squareMetres }

    /// The value with the largest area. Ties go to the lowest value.
    public var mode: Float? { areas.max { ($0.value, $1.key) < ($1.value, $0.key) }?.key }

    /// Rounds non-integers to about three digits, so that `areas` does not get an entry for every pixel.
    package static func bin(_ value: Float) -> Float {
        value == value.rounded() ? value + 0 : Float(bitPattern: (value.bitPattern + 0x1000) & ~0x1FFF)
    }

    package var numbers: [Double] {
        [area, total, pixels] + areas.sorted { $0.key < $1.key }.flatMap { [Double($0.key), $0.value] }
    }

    /// Adds the `numbers` of a task.
    ///
    /// - Returns: false when they are damaged.
    public mutating func add(_ numbers: [Double]) -> Bool {
        guard numbers.count >= 3, numbers.count % 2 == 1, numbers.allSatisfy(\.isFinite) else { return false }
        (area, total) = (area + numbers[0], total + numbers[1])
        pixels += numbers[2]
        for index in stride(from: 3, to: numbers.count, by: 2) {
            areas[Float(numbers[index]), default: 0] += numbers[index + 1]
        }
        return true
    }
}
