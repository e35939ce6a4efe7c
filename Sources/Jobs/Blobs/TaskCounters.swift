/// The I/O and CPU counters of a rendered task. They depend on the state of caches, so they are stored and
/// sent with the task's blob, but are not part of its digest.
public struct TaskCounters: Codable, Hashable, Sendable {
    /// The largest `runTag` that fits into a blob's header.
    public static let maxRunTag: UInt32 = 1 << 24 - 1

    /// The compressed bytes that were read from sources.
    public var bytesRead: Int
    /// The samples that were assumed to be nodata.
    public var assumedNodata: Int
    /// Identifies the run that rendered the task. For any other run, the result is a reused one.
    public var runTag: UInt32
    /// The CPU time of all threads that worked on the task.
    public var cpuMilliseconds = 0
    /// The time that these threads waited for input.
    public var waitMilliseconds = 0
    /// The `tag(ofSource:)` of the source that they waited for longest.
    public var sourceTag: UInt8 = 0

    public init(bytesRead: Int = 0, assumedNodata: Int = 0, runTag: UInt32 = 0) {
        self.bytesRead = bytesRead
        self.assumedNodata = assumedNodata
        self.runTag = runTag
    }

    /// Returns a one-byte hash that identifies a server or node within a plan, or 0 for the empty name.
    public static func tag(ofSource name: String) -> UInt8 {
        name.isEmpty ? 0 : max(1, ContentHash(of: Array(name.utf8)).bytes[0])
    }

    /// The bit width of each counter in the header. A time has five bits of exponent and six of fraction.
    private static let widths = [40, 34, 24, 11, 11, 8]

    init(bits: UInt128) {
        var rest = bits
        let fields = Self.widths.map { width in
            defer { rest >>= width }
            return Int(truncatingIfNeeded: rest) & (1 << width - 1)
        }
        func time(_ code: Int) -> Int { code < 64 ? code : (code % 64 + 64) << (code / 64 - 1) }
        self.init(bytesRead: fields[0], assumedNodata: fields[1], runTag: UInt32(fields[2]))
        (cpuMilliseconds, waitMilliseconds, sourceTag) = (time(fields[3]), time(fields[4]), UInt8(fields[5]))
    }

    /// The counters packed for a blob's header. Times lose up to 1.6 %, and oversized numbers are capped.
    var bits: UInt128 {
        func code(_ time: Int) -> Int {
            let shift = max(0, Int.bitWidth - time.leadingZeroBitCount - 7)
            return 64 * shift + (time >> shift)
        }
        let fields = [
            bytesRead, assumedNodata, Int(runTag), code(cpuMilliseconds), code(waitMilliseconds),
            Int(sourceTag),
        ]
        return zip(fields, Self.widths).reversed().reduce(0) {
            (bits: UInt128, field: (value: Int, width: Int)) in
            let largest: Int = 1 << field.width - 1
            return bits << field.width | UInt128(clamping: min(field.value, largest))
        }
    }
}
