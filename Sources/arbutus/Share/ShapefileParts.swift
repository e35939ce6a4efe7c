import Foundation
import Platform
import Web

/// Packs a Shapefile and its sidecar files into one zip archive for upload to a node.
enum ShapefileParts {
    /// The file extensions that a node reads, in lowercase.
    private static let needed: Set<String> = ["shp", "shx", "dbf", "prj", "cpg"]
    /// The extensions of other sidecar files, which are not needed.
    private static let ignored: Set<String> = ["sbn", "sbx", "qix", "qmd", "qpj", "xml", "fix"]

    /// Returns whether a file is a sidecar of a `.shp` in the list, as when the user passes `trees.*`.
    static func isSidecar(_ path: String, _ files: [String]) -> Bool {
        let suffix = URL(filePath: path).pathExtension.lowercased()
        guard suffix != "shp", needed.contains(suffix) || ignored.contains(suffix) else { return false }
        let stem = stem(path).replacing(".shp", with: "")
        return files.contains { $0.lowercased().hasSuffix(".shp") && self.stem($0) == stem }
    }

    /// Returns a zip archive of a `.shp` and its sidecars, or nil for any other file.
    static func packed(_ path: String) throws -> Data? {
        guard path.lowercased().hasSuffix(".shp") else { return nil }
        let folder = URL(filePath: path).deletingLastPathComponent()
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { name in
            stem(name) == stem(URL(filePath: path).lastPathComponent)
                && needed.contains(URL(filePath: name).pathExtension.lowercased())
        }.sorted()
        let contents = try names.map { try Data(contentsOf: folder.appending(path: $0)) }
        let files = zip(names, contents).map { ZipArchive.File(name: $0, bytes: $1.count) }
        let archive = ZipArchive(files, time: Date())
        var packed = Data()
        var sums = [UInt32]()
        for (file, content) in zip(files, contents) {
            var sum = CRC32()
            content.withUnsafeBytes { sum.add($0) }
            sums.append(sum.value)
            packed += archive.header(of: file) + content + archive.trailer(of: file, sum: sum.value)
        }
        return packed + archive.directory(sums: sums)
    }

    private static func stem(_ path: String) -> String {
        URL(filePath: path).deletingPathExtension().path.lowercased()
    }
}
