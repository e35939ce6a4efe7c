import Foundation
import TestSupport
import Testing

/// The Python module and the notebooks, with the program and real nodes: scripts in Python do and check it
/// all.
@Suite(.tags(.system), .serialized) struct PythonTests {
    private static let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
        .deletingLastPathComponent().path
    private static let python = PythonEnvironment.python(with: "odc-stac", "geopandas", "nbclient")
    private static let program =
        URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path + "/arbutus"

    /// Why the tests cannot run; nil when they can.
    private static let obstacle: String? = {
        guard FileManager.default.isExecutableFile(atPath: program) else {
            return "the arbutus executable is not built"
        }
        return python == nil ? "no Python has odc-stac and nbclient: run scripts/setup --test" : nil
    }()

    private static func run(_ words: [String]) throws -> (code: Int32, output: String) {
        let process = Process()
        process.executableURL = URL(filePath: try #require(python))
        process.arguments = words
        let pipe = Pipe()
        (process.standardOutput, process.standardError) = (pipe, pipe)
        process.standardInput = FileHandle.nullDevice
        try process.run()
        let output = String(decoding: try pipe.fileHandleForReading.readToEnd() ?? Data(), as: UTF8.self)
        process.waitUntilExit()
        return (process.terminationStatus, output)
    }

    private static func play(_ name: String, _ words: String...) throws {
        let work = NSTemporaryDirectory() + "arbutus-python-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: work, withIntermediateDirectories: true)
        let outcome = try run(["-B", "\(root)/Tests/PythonTests/\(name)", program, work] + words)
        #expect(outcome.code == 0, "\(outcome.output.suffix(6000))")
        try FileManager.default.removeItem(atPath: work)
    }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func theModuleMakesAndReadsMosaics() throws { try Self.play("module.py") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func everyWrappingGivesWhatWasDrawn() throws { try Self.play("wrappings.py", "1", "1") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(90)))
    func everyWrappingDoesWithMoreSeeds() throws { try Self.play("wrappings.py", "2", "8") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func cubesAreReadAsXarrayWroteThem() throws { try Self.play("cubes.py", "Meanings", "Chunks") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func cubesLieInTheirPlacesOnAnyNodeOrServer() throws { try Self.play("cubes.py", "Places", "Elsewhere") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func serversTakeTheirLoginsAndDownloadsAreKept() throws { try Self.play("servers.py", "Kept", "Logins") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func plotsKeepTheirRowsAndArraysGoIn() throws { try Self.play("plots.py") }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func jobsHaveOwnersAndRevokedTokensStaySo() throws { try Self.play("access.py", "Named") }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func modelsAndAreasAgreeWithTheirLibraries() throws { try Self.play("models.py", "Learned") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func boostedTreesAgreeAndNodesGiveTheSameClasses() throws {
        try Self.play("models.py", "Together", "Boosted", "OnNodes")
    }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func oddServersAreReadAndOneNodeSignsForAll() throws { try Self.play("servers.py", "Elsewhere") }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func questionsAboutTimeAreAnsweredAsNumpyDoes() throws {
        try Self.play("over_time.py", "ARealForest", "TheRecipes.test_burn")
    }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func allRecipesHoldAndAClusterGivesTheSameBytes() throws {
        try Self.play("over_time.py", "TheRecipes", "TheSameBytes")
    }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func tablesTakeAnyPlotsFromAnyFile() throws { try Self.play("tables.py") }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func aFirstMosaicIsMadeAsTheTutorialSays() throws { try Self.play("tutorials.py", "FirstMosaic.md") }

    @Test(.enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")), .timeLimit(.minutes(20)))
    func threeNodesDoAsTheTutorialSays() throws { try Self.play("tutorials.py", "ThreeMachines.md") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func theNotebooksRun() throws { try Self.play("notebooks.py") }

    @Test(
        .tags(.nightly), .enabled(if: obstacle == nil, Comment(rawValue: obstacle ?? "")),
        .timeLimit(.minutes(20)))
    func theCommandsOfTheManualRun() throws { try Self.play("manual.py") }
}
