import Basics
import Files
public import Formats
import Requests

/// Verifies the files of a Sentinel-2 product against the sizes and checksums in its `manifest.safe`.
///
/// Nothing else detects corruption inside a JPEG 2000 file. A truncated file fails to decode, but one with
/// changed bytes silently decodes to wrong pixels (Reading.md, Damage).
public struct ProductManifest {
    private struct Entry {
        var size: Int?
        var checksum: (name: String, digits: String)?
    }

    /// The result of verifying a file.
    public enum Verdict: Hashable, Sendable {
        /// Size and checksum are those of the manifest.
        case intact
        /// The file could not be verified, for the given reason.
        case unknown(String)
    }

    private let path: String
    private let folder: String
    private let entries: [String: Entry]
    private let sources: any SourceOpener

    /// The manifest of the product that a band file belongs to: the nearest one in the folders above the
    /// file.
    ///
    /// - Parameter sources: says how files are read here.
    /// - Returns: nil for a file outside a product.
    /// - Throws: `RasterError` when the manifest cannot be read or is not XML.
    public init?(around file: String, from sources: any SourceOpener = SourceLocations()) throws {
        var folder = file
        for _ in 0..<6 {
            guard folder.contains("/") else { return nil }
            folder = SourceAddress.folder(of: folder)
            let path = SourceAddress.join(folder, "manifest.safe")
            let access = try sources.access(to: SourceFile(address: path))
            guard VirtualFile.status(access)?.isFolder == false else { continue }
            self.folder = folder
            self.path = path
            self.sources = sources
            entries = try Self.entries(MetadataElement(reading: access))
            return
        }
        return nil
    }

    /// The `byteStream` elements by the file that they name, relative to the product.
    private static func entries(_ root: MetadataElement) -> [String: Entry] {
        var entries: [String: Entry] = [:]
        for stream in root.all("byteStream") {
            guard var name = stream.first("fileLocation")?.attributes["href"] else { continue }
            if name.hasPrefix("./") { name.removeFirst(2) }
            let sum = stream.first("checksum")
            entries[name] = Entry(
                size: stream.attributes["size"].flatMap(Int.init),
                checksum: sum.map { ($0.attributes["checksumName"] ?? "", $0.text.lowercased()) })
        }
        return entries
    }

    /// Compares a file of the product with what the manifest says of it. Reads the whole file.
    ///
    /// - Throws: `SceneError` with the file's name when it differs; `RasterError` when it cannot be read.
    public func verify(_ file: String) throws -> Verdict {
        let name = String(file.dropFirst(folder.count)).drop { $0 == "/" }
        guard let entry = entries[String(name)] else { return .unknown("\(path.onOneLine) does not list it") }
        let access = try sources.access(to: SourceFile(address: file))
        if let size = entry.size, let found = VirtualFile.status(access)?.size, found != size {
            throw damaged(file, "it has \(found) bytes, but the product's manifest.safe says \(size)")
        }
        guard let (algorithm, digits) = entry.checksum else {
            return .unknown("\(path.onOneLine) has no checksum for it")
        }
        guard let kind = ChecksumKind(name: algorithm) else {
            return .unknown("its checksum in \(path.onOneLine) has the unknown type \(algorithm.quoted)")
        }
        let found = try kind.ofFile(access)
        guard found == digits else {
            throw damaged(
                file,
                "its \(kind.rawValue) is \(found), but the product's manifest.safe says \(digits.onOneLine)")
        }
        return .intact
    }

    private func damaged(_ file: String, _ reason: String) -> SceneError {
        SceneError(
            "\(file.onOneLine) is damaged: \(reason); download the product again, or remove the "
                + "scene from the job"
        )
    }
}
