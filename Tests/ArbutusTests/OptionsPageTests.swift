import Foundation
import TestSupport
import Testing

/// Tests that the manual's generated reference of options is up to date.
struct OptionsPageTests {
    @Test func theReferenceMatchesTheProgram() throws {
        let products = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent()
        let process = Process()
        process.executableURL =
            URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../scripts/generate-options").standardizedFileURL
        process.arguments = [products.appending(path: "arbutus").path, "--check"]
        try process.run()
        process.waitUntilExit()
        expectEqual(process.terminationStatus, 0, "run scripts/generate-options")
    }
}
