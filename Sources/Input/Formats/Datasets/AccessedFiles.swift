public import Files

// Overloads of the file operations that take a `SourceAccess`. They apply its credentials, and name the file
// in errors by its original path or URL.

extension VirtualFile {
    /// Returns the status of a file, or nil if it does not exist.
    public static func status(_ file: SourceAccess) -> Status? { file.use { status(file.path) } }

    /// Makes the next read check with the server before it uses data that was cached for an earlier plan.
    public static func revalidate(_ file: SourceAccess) {
        Downloads.revalidate(ServerFile.container(file.path), from: ReadWatch.current?.began ?? .now)
    }

    /// Drops the cached status of a remote file.
    public static func forget(_ file: SourceAccess) { forget(file.path) }

    /// - Throws: `RasterError` when it is a pipe, a socket or a device.
    public static func refuseSpecial(_ file: SourceAccess) throws {
        try refuseSpecial(file.path, called: file.address)
    }

    /// Returns the sorted names in a folder.
    ///
    /// - Throws: `RasterError` when it is not a folder or cannot be read.
    public static func list(_ folder: SourceAccess) throws -> [String] {
        try folder.use { try list(folder.path, called: folder.address) }
    }

    /// The bytes of a file of at most `limit` bytes.
    ///
    /// - Throws: `RasterError` when the file is missing, unreadable, or larger.
    public static func read(_ file: SourceAccess, limit: Int) throws -> [UInt8] {
        try file.use { try read(file.path, called: file.address, limit: limit) }
    }

    /// The first bytes of a file, fewer when it is shorter.
    ///
    /// - Throws: `RasterError` when the file cannot be opened.
    public static func start(_ file: SourceAccess, bytes count: Int) throws -> [UInt8] {
        try file.use { try start(file.path, called: file.address, bytes: count) }
    }

    /// Reads a file from its beginning to its end; `body` gets each piece, which is gone afterwards.
    ///
    /// - Throws: `RasterError` when the file cannot be opened or read; what `body` throws.
    public static func forEachPiece(
        of file: SourceAccess, bytes count: Int, _ body: (UnsafeRawBufferPointer) throws -> Void
    ) throws {
        try file.use { try forEachPiece(of: file.path, called: file.address, bytes: count, body) }
    }
}

extension Dataset {
    /// Returns whether GDAL recognises the file as a raster.
    public static func isRaster(_ file: SourceAccess) -> Bool { file.use { isRaster(file.path) } }
}

extension MetadataElement {
    /// Reads and parses a file of at most `sizeLimit` bytes.
    ///
    /// - Throws: `RasterError` when the file cannot be read or is not XML.
    public init(reading file: SourceAccess) throws {
        try self.init(parsing: VirtualFile.read(file, limit: Self.sizeLimit), called: file.address)
    }
}
