import Foundation
import Testing

@testable import Files

/// Tests the check that confines file access to the folders that a node shares.
struct SceneFenceTests {
    private func inFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "arbutus-fence-" + UUID().uuidString
        let files = FileManager.default
        for name in ["roots/scene", "private/scene"] {
            try files.createDirectory(atPath: "\(folder)/\(name)", withIntermediateDirectories: true)
            try Data().write(to: URL(filePath: "\(folder)/\(name)/B04.tif"))
        }
        try files.createSymbolicLink(atPath: folder + "/roots/out", withDestinationPath: "../private")
        try files.createSymbolicLink(atPath: folder + "/in", withDestinationPath: folder + "/roots")
        defer { #expect(throws: Never.self) { try files.removeItem(atPath: folder) } }
        try body(folder)
    }

    @Test func pathsAreCheckedAfterResolvingLinks() throws {
        try inFolder { folder in
            let fence = SceneFence([folder + "/roots"])
            let inside = [
                "roots", "roots/scene", "roots/scene/B04.tif", "roots/absent/B04.tif", "in/scene",
                "private/../roots/scene",
            ]
            for path in inside { #expect(fence.allows("\(folder)/\(path)"), "\(path)") }
            let outside = [
                "", "private", "private/absent", "roots/out", "roots/out/scene/B04.tif", "in/out",
                "roots/../private/scene", "roots/absent/../../private", "roots-too",
            ]
            for path in outside { #expect(!fence.allows("\(folder)/\(path)"), "\(path)") }
            #expect(SceneFence([]).allows(folder + "/private"))
            #expect(SceneFence(["/"]).allows(folder + "/private"))
        }
    }

    @Test func alternativeSpellingsCannotEscape() throws {
        try inFolder { folder in
            let fence = SceneFence([folder + "/roots"])
            let secret = "\(folder)/private/scene/B04.tif"
            let names = [
                "/vsizip/\(secret)", "/vsizip/{\(secret)}/a.tif", "/vsitar/\(secret)", "/vsigzip/\(secret)",
                "/vsisubfile/0_100,\(secret)", "/vsicached?file=\(secret)", "/vsisparse/\(secret)",
                "/vsicurl/file://\(secret)", "/vsicurl?url=file%3A%2F%2F\(secret)", "/vsistdin/",
                "/vsimem/a.tif", "/vsicurl?url=https%3A%2F%2Fexample.org&header_file=\(secret)",
                "/vsizip/{/vsizip/{\(secret)}/a.zip}/a.tif", "/vsizip/{\(secret)}/../../../roots/a}",
                "NETCDF:\"\(secret)\":red", "scene/B04.tif",
            ]
            for name in names { #expect(!fence.allows(name), "\(name)") }
            let others = [
                "/vsicurl/https://example.org/B04.tif",
                "/vsicurl?retry=1&url=https%3A%2F%2Fexample.org%2Fa.tif",
                "/vsis3/bucket/B04.tif", "/vsipeer/5f1c\(secret)",
                "/vsizip//vsicurl/https://example.org/a.zip/a.tif",
                "/vsizip/\(folder)/roots/a.zip/B04.tif",
            ]
            for name in others { #expect(fence.allows(name), "\(name)") }
        }
    }
}
