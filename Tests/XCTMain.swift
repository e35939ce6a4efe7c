import Testing

/// The entry point of the tests. Without this file SwiftPM looks for tests of XCTest, of which there are
/// none, in an index that takes time to write.
@main enum XCTMain {
    static func main() async {
        if CommandLine.arguments.contains("swift-testing") { await Testing.__swiftPMEntryPoint() as Never }
        // `swift test` asks for those of XCTest first.
        print(#"{"name": "All tests", "tests": []}"#)
    }
}
