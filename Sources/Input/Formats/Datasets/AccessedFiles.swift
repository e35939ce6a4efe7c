// What planning looks at besides pixels, by the ways that a `SourceOpener` gives: messages name the files by
// their own addresses.

extension VirtualFile {
    /// nil when there is nothing.
    public static func status(_ file: SourceAccess) -> Status? { file.use { status(file.path) } }

    /// Has a file's server asked again before anything that it gave for an earlier plan is used.
    public static func revalidate(_ file: SourceAccess) {
        Downloads.revalidate(ServerFile.whole(file.path), from: ReadWatch.current?.began ?? .now)
    }

    /// Lets GDAL ask a server anew for a file.
    public static func forget(_ file: SourceAccess) { forget(file.path) }

    /// - Throws: `RasterError` when it is a pipe, a socket or a device.
    public static func refuseSpecial(_ file: SourceAccess) throws {
        try refuseSpecial(file.path, called: file.address)
    }

    /// Names in a folder, as `list(_:)` of its path has them.
    ///
    /// - Throws: `RasterError` when it is no folder or cannot be read.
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
    /// Whether GDAL knows a file's format as one of rasters.
    public static func isRaster(_ file: SourceAccess) -> Bool { file.use { isRaster(file.path) } }
}
