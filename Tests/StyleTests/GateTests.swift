import Foundation
import TestSupport
import Testing

/// Tests that only known source files open datasets, so that new code cannot bypass `SceneFence`, the access
/// check for paths in requests.
struct GateTests {
    private static let sources = URL(filePath: #filePath).deletingLastPathComponent().appending(
        path: "../../Sources")

    /// Returns the names of the source files that contain any of the strings.
    private func files(with texts: [String]) throws -> Set<String> {
        let paths = try FileManager.default.subpathsOfDirectory(atPath: Self.sources.path).filter {
            $0.hasSuffix(".swift")
        }
        return Set(
            try paths.filter { path in
                let code = try Data(contentsOf: Self.sources.appending(path: path))
                return texts.contains { code.range(of: Data($0.utf8)) != nil }
            }.map { URL(filePath: $0).deletingPathExtension().lastPathComponent })
    }

    @Test func onlyKnownFilesCallGDALOpen() throws {
        // These files need no check, because they open bundled map data, an upload with a fixed driver, or a
        // file that `sample` has just written. GribFile reopens, with the GRIB driver alone, a file that
        // Dataset has checked.
        let exempt = ["Coastline", "UserImage", "BandFile", "GribFile"]
        try expectEqual(
            files(with: ["GDALOpen"]),
            Set(["Dataset", "VectorFile", "HDF5Store", "GridMapping"] + exempt))
        try expectEqual(files(with: ["VectorFile(opening:"]), ["VectorSource", "WorldRegions"])
    }

    /// `Location` parses and builds GDAL's virtual paths, so other code has little reason to spell them.
    @Test func fewFilesSpellVirtualPaths() throws {
        let names = try files(with: ["\"/vsi"])
        #expect(names.count <= 10, "use Location instead of a prefix: \(names.sorted())")
    }

    @Test func onlyKnownFilesCreateSourceAccess() throws {
        // These files pass each `SourceAccess` that they create to the access check.
        let checked = [
            "SceneFence", "SceneProviders", "SceneFiles", "SceneLocator", "FoundFiles", "SourceOpener",
        ]
        // These files take their paths from the command line or from the node itself.
        let trusted = ["Dataset", "ClipFile", "ChecksumKind", "EmbeddedFields", "FinishedMosaic"]
        // The last two files name a plan's file for a caller that does the check.
        try expectEqual(files(with: ["SourceAccess("]), Set(checked + trusted + ["CubeFile", "JobContent"]))
    }
}
