import Testing

/// The entry point of the tests. Without this file SwiftPM looks for tests of XCTest, of which there are
/// none, in an index that takes time to write.
@main enum XCTMain {
    static func main() async {
        // `swift test --filter` asks for the tests of XCTest first.
        if CommandLine.arguments.contains("--dump-tests-json") {
            return print(#"{"name": "All tests", "tests": []}"#)
        }
        await Testing.__swiftPMEntryPoint() as Never
    }
}
