import Foundation
import Raster
import Web

/// A Shapefile is several files, which go to a node as one archive.
enum ShapefileParts {
    /// What a node reads, in small letters.
    private static let endings: Set<String> = ["shp", "shx", "dbf", "prj", "cpg"]
    /// What programs write beside them, and nobody needs here.
    private static let others: Set<String> = ["sbn", "sbx", "qix", "qmd", "qpj", "xml", "fix"]

    /// Whether a file goes along with a `.shp` of the same list, as in `trees.*`.
    static func isBeside(_ path: String, _ files: [String]) -> Bool {
        let ending = URL(filePath: path).pathExtension.lowercased()
        guard ending != "shp", endings.contains(ending) || others.contains(ending) else { return false }
        let stem = stem(path).replacing(".shp", with: "")
        return files.contains { $0.lowercased().hasSuffix(".shp") && self.stem($0) == stem }
    }

    /// The archive of a `.shp` with the files beside it; nil for other files.
    static func packed(_ path: String) throws -> Data? {
        guard path.lowercased().hasSuffix(".shp") else { return nil }
        let folder = URL(filePath: path).deletingLastPathComponent()
        let names = try FileManager.default.contentsOfDirectory(atPath: folder.path).filter { name in
            stem(name) == stem(URL(filePath: path).lastPathComponent)
                && endings.contains(URL(filePath: name).pathExtension.lowercased())
        }.sorted()
        let contents = try names.map { try Data(contentsOf: folder.appending(path: $0)) }
        let files = zip(names, contents).map { ZipArchive.File(name: $0, bytes: $1.count) }
        let archive = ZipArchive(files, time: Date())
        var (packed, sums) = (Data(), [UInt32]())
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
