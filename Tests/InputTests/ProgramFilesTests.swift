import Foundation
import TestSupport
import Testing

@testable import Files
@testable import Platform

/// Tests how a packaged program finds its bundled data files, wherever it is installed.
struct ProgramFilesTests {
    private func withFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "arbutus-share-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder + "/proj", withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        try body(folder)
    }

    @Test func bundledFilesTakePrecedence() throws {
        try withFolder { folder in
            expectEqual(ProgramFiles.path("proj", else: "/usr/share/proj", in: folder), folder + "/proj")
            expectEqual(
                ProgramFiles.path("leaflet", else: "/usr/share/leaflet", in: folder), "/usr/share/leaflet")
        }
    }

    @Test func librariesAreToldWhereTheirDataLie() throws {
        try withFolder { folder in
            let foreign = ["PROJ_DATA": "/opt/other", "SSL_CERT_FILE": "/lab.pem"]
            expectEqual(
                ProgramFiles.variables(foreign, in: folder), [:], "the system's libraries know their own")
            try Data().write(to: URL(filePath: folder + "/proj/proj.db"))
            let variables = ProgramFiles.variables(foreign, in: folder)
            expectTrue(
                variables["PROJ_DATA"] == folder + "/proj" && variables["GDAL_DATA"] == folder + "/gdal")
            expectEqual(variables["SSL_CERT_FILE"], nil, "what the user named stays")
            let isThere = FileManager.default.fileExists(atPath: ProgramFiles.trustedCertificates)
            let found = ProgramFiles.variables([:], in: folder)["SSL_CERT_FILE"]
            expectEqual(found, (isThere ? ProgramFiles.trustedCertificates : nil))
        }
    }

    @Test func theLoadedLibraryTellsItsVersion() {
        let built = LibraryVersions.isal(in: nil)
        expectEqual(built.split(separator: ".").count, 3)
        expectEqual(LibraryVersions.isal(in: "libisal-1f2e3d.so.9.0.77"), "9.77")
        expectEqual(LibraryVersions.isal(in: "libisal.so.2"), built)
    }
}
