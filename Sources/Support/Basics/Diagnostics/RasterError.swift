/// Something about a raster or an output that ends in a sentence for the user: what failed, which one, what
/// to do.
public struct RasterError: Error, Codable, Hashable, Sendable, CustomStringConvertible {
    public let description: String
    /// Of a source that could not be read: what follows from it. nil for everything else.
    public let failure: ReadFailure?
    /// The file, where the sentence names a place in it: other tasks fail at other places.
    public let file: String?

    public init(_ description: String, _ failure: ReadFailure? = nil, file: String? = nil) {
        (self.description, self.failure, self.file) = (description, failure, file)
    }

    /// A file is not the planned one any more.
    static func changed(_ address: String) -> RasterError {
        RasterError(
            "\(address.onOneLine) changed after the job was planned; "
                + "restore the file or submit the job again", .changed)
    }

    /// The error as it is, or its sentence.
    package init(_ error: any Error) { self = error as? RasterError ?? RasterError("\(error)") }
}
