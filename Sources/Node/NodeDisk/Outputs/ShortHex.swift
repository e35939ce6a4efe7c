/// The first 16 hexadecimal digits of a digest or a job id, which can be compared without being parsed.
/// Two digests that begin alike count as equal, so use it only to decide that a file must be kept.
struct ShortHex: Hashable {
    static let digitsOfDigest = 64

    private let digits: UInt128

    /// - Parameter address: points to at least 16 characters.
    init(at address: UnsafeRawPointer) { digits = address.loadUnaligned(as: UInt128.self) }

    /// - Parameter value: a `ContentHash` or a `JobID`.
    init(_ value: some CustomStringConvertible) { self = value.description.withCString { ShortHex(at: $0) } }
}
