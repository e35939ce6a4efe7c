/// An error in reading or writing a raster. Its message tells the user what failed and what to do.
public struct RasterError: Error, Codable, Hashable, Sendable, CustomStringConvertible {
    public let description: String
    /// The kind of failure if a source could not be read, and nil for other errors.
    public let failure: ReadFailure?
    /// The file, if the message names a position in it. Other tasks may fail at other positions of that file.
    public let file: String?

    public init(_ description: String, _ failure: ReadFailure? = nil, file: String? = nil) {
        self.description = description
        self.failure = failure
        self.file = file
    }

    /// Returns the error for a file that has changed since the job was planned.
    package static func changed(_ address: String) -> RasterError {
        RasterError(
            "\(address.onOneLine) changed after the job was planned; "
                + "restore the file or submit the job again", .changed)
    }

    /// Wraps the message of any error. A `RasterError` stays unchanged.
    package init(_ error: any Error) { self = error as? RasterError ?? RasterError("\(error)") }
}
