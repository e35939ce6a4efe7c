import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Files

/// Tests that damage to the central directory of a zip file is detected.
struct ZipDirectoryTests {
    private static let names = ["B04.tif", "B08.tif", "SCL.tif"]

    /// GDAL lists what is left of a damaged directory and says nothing.
    @Test func noChangedByteHidesAMember() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "arbutus-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(at: folder) } }
        let whole = folder.appending(path: "whole.zip")
        for name in Self.names {
            let member = try unwrap(VSIFOpenL("/vsizip/\(whole.path)/\(name)", "wb"))
            VSIFWriteL(name, 1, name.utf8.count, member)
            VSIFCloseL(member)
        }
        try ZipDirectory.check(whole.path)
        let bytes = try Data(contentsOf: whole)
        let start = try unwrap(bytes.firstRange(of: [0x50, 0x4b, 1, 2])).lowerBound
        var refused = 0
        for offset in start..<bytes.count {
            var damaged = bytes
            damaged[offset] ^= 1
            // Each case needs a new path, because GDAL caches zip directories.
            let path = folder.appending(path: "\(offset).zip")
            try damaged.write(to: path)
            do {
                try ZipDirectory.check(path.path)
                try expectEqual(VirtualFile.list("/vsizip/\(path.path)"), Self.names, "byte \(offset)")
            } catch {
                refused += 1
                #expect("\(error)".contains("cannot read \(path.path): "))
            }
        }
        #expect(refused > 3 * 20)
    }

    @Test func invalidZipIsRefused() throws {
        let error = #expect(throws: RasterError.self) { try ZipDirectory.check("/proc/self/cmdline") }
        #expect("\(error!)".contains("the zip file is incomplete"))
    }
}
