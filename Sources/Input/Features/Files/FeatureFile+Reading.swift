// Detects the format of a vector file from its bytes, and passes them to the matching reader.

extension FeatureFile {
    /// The content of a file after unpacking and decoding.
    public enum Content {
        /// GeoJSON, KML, GPX or a table in UTF-8, with the warnings from decoding it.
        case text([UInt8], warnings: [String])
        /// Shapefiles and GeoPackages for GDAL to read, named by their paths in the archive.
        case maps([(name: String, files: VectorFileSet)])

        /// Unpacks archives and workbooks, and decodes text.
        /// - Parameter limit: the maximum unpacked size of an archive in bytes.
        /// - Throws: `FeatureError` with the reason and what to do.
        public init(
            _ bytes: [UInt8], limit: Int = FeatureFile.maxBytes,
            choice: FeatureReadOptions = FeatureReadOptions()
        ) throws {
            if let other = FeatureFile.unsupportedFormatMessage(bytes) { throw FeatureError(other) }
            if let files = VectorFileSet(bytes) {
                self = .maps([("", files)])
            } else if bytes.starts(with: ZipFile.start) {
                self = try ZipFile(bytes).content(limit: limit, choice: choice)
            } else {
                try self.init(text: bytes)
            }
        }

        init(text bytes: [UInt8]) throws {
            let file = try DecodedText(bytes)
            self = .text(file.text, warnings: file.warning.map { [$0] } ?? [])
        }
    }

    /// Reads the text of a file's content.
    ///
    /// - Parameter limit: reading stops once the number of features exceeds this.
    /// - Throws: `FeatureError` with the line or the element that is wrong.
    public init(text: [UInt8], limit: Int, choice: FeatureReadOptions = FeatureReadOptions()) throws {
        switch text.first(where: { $0 > 0x20 }) {
        case nil: throw FeatureError("it is empty")
        case UInt8(ascii: "{"), UInt8(ascii: "["): self = try GeoJSONReader.read(text, limit: limit)
        case UInt8(ascii: "<"): self = try Self.markup(text, limit: limit)
        default: self = try TableReader.read(text, limit: limit, choice: choice)
        }
    }

    private static func markup(_ text: [UInt8], limit: Int) throws -> FeatureFile {
        let document = try XmlDocument(text)
        switch document.root.name.lowercased() {
        case "kml", "document", "folder", "placemark": return try KmlReader.read(document, limit: limit)
        case "gpx": return try GpxReader.read(document, limit: limit)
        case "html":
            throw FeatureError("it is a web page; download the file itself, as GeoJSON, CSV, KML or GPX")
        case let name: throw FeatureError("<\(name.prefix(40))> is not KML or GPX")
        }
    }

    /// Returns advice for a file in a well-known but unsupported format, or nil for other files.
    private static func unsupportedFormatMessage(_ bytes: [UInt8]) -> String? {
        let kinds: [(start: [UInt8], name: String)] = [
            ([0xFF, 0xD8, 0xFF], "a photo"), ([0x89, 0x50, 0x4E, 0x47], "an image"),
            ([0x49, 0x49, 0x2A, 0], "a TIFF"), ([0x4D, 0x4D, 0, 0x2A], "a TIFF"),
            (Array("%PDF".utf8), "a PDF"),
        ]
        if bytes.starts(with: [0xD0, 0xCF, 0x11, 0xE0]) {
            return "it is an old Excel workbook (.xls), or has a password; save it as .xlsx with no password"
        }
        if bytes.starts(with: "PAR1".utf8), bytes.suffix(4).elementsEqual("PAR1".utf8) {
            return "it is Parquet, which only the Python module reads; use the module, or save the file as a "
                + "GeoPackage"
        }
        return kinds.first { bytes.starts(with: $0.start) }.map { "it is \($0.name); use \(formats)" }
    }
}
