import ArgumentParser
import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Tests how command-line arguments are parsed into a request, and the error messages for invalid ones.
struct RequestOptionsTests {
    @Test func scenesMayBePositionalOrFlagged() throws {
        let found = try request("A.SAFE", "B.SAFE", "--scene", "C", "D", "--index", "ndvi", "--scene", "E")
        expectEqual(found.scenes, ["A.SAFE", "B.SAFE", "C", "D", "E"])
        expectEqual(found.indices, ["ndvi"])
    }

    @Test func noArgumentsGiveTheDefaultRequest() throws {
        try expectEqual(request(), MosaicRequest())
    }

    @Test func everyFlagReachesItsField() throws {
        let found = try request(
            "A", "--title", "Tatra", "--index", "ndvi", "--index", "NDSI", "--expression", "ratio=nir/red",
            "--bands", "red=1,nir=2", "--clip", "c.geojson", "--select", "least-cloud", "--each",
            "month", "--mask", "3,8",
            "--mask-buffer", "60", "--offset", "-1000", "--clamp", "keep", "--resampling", "cubic",
            "--averaging", "wavelet", "--crs", "EPSG:32633", "--resolution", "20", "--colormap", "viridis",
            "--range", "-1,1", "--no-png",
            "--overlay", "--provenance", "--on-error", "fail", "--bbox", "-123,49,-122,50")
        var expected = MosaicRequest()
        expected.title = "Tatra"
        expected.indices = ["ndvi", "NDSI"]
        expected.expressions = [NamedExpression(name: "ratio", formula: "nir/red")]
        expected.scenes = ["A"]
        expected.bands = ["red": 1, "nir": 2]
        expected.area = Area(west: -123, south: 49, east: -122, north: 50)
        expected.clip = "c.geojson"
        expected.select = .leastCloud
        expected.each = .month
        expected.mask = .classes([3, 8])
        expected.maskBuffer = 60
        expected.offset = -1000
        expected.clamp = .keep
        expected.resampling.general = .cubic
        expected.averaging = .wavelet
        expected.crs = "EPSG:32633"
        expected.resolution = 20
        expected.colormap = .viridis
        expected.range = ValueRange(low: -1, high: 1)
        expected.png = false
        expected.overlay = true
        expected.provenance = true
        expected.onError = .fail
        expectEqual(found, expected)
    }

    @Test func numbersMayBeginWithAMinusInEveryForm() throws {
        let fiji = Area(west: 179, south: -17, east: -179, north: -16)
        try expectEqual(request("--corners", "-17", "-179", "-16", "179").area, fiji)
        try expectEqual(request("--corners", "-16,179,-17,-179").area, fiji)
        try expectEqual(request("--corners=-17,-179,-16,179", "A").area, fiji)
        try expectEqual(request("--bbox", "179", "-17", "-179", "-16", "A").area, fiji)
        try expectEqual(request("--bbox=179,-17,-179,-16").area, fiji)
        try expectEqual(request("--range", "-2", "-1").range, ValueRange(low: -2, high: -1))
        try expectEqual(request("--offset=-1000").offset, -1000)
        try expectEqual(request("--mask-buffer", "-5").maskBuffer, -5)
        try expectEqual(
            request("--expression", "x=-nir").expressions, [NamedExpression(name: "x", formula: "-nir")]
        )
    }

    @Test func cornersMayBePairs() throws {
        let fiji = Area(west: 179, south: -17, east: -179, north: -16)
        try expectEqual(request("--corners", "-17,179", "-16,-179", "A").area, fiji)
        try expectEqual(request("--corners", "-17, 179", "-16, -179", "A").area, fiji)
        try expectEqual(request("--corners=-17,179", "-16,-179", "A").area, fiji)
        try expectEqual(request("--corners", "-17,", "179,", "-16,", "-179", "A").scenes, ["A"])
    }

    @Test func wordsInAnyCaseAndListsWithCommas() throws {
        try expectEqual(request("--select", "First", "--resampling", "CUBIC").select, .first)
        try expectEqual(request("--select", "Least-Cloud").select, .leastCloud)
        try expectEqual(request("--index", "ndvi,ndsi", "--index", "nbr").indices, ["ndvi", "ndsi", "nbr"])
        try expectEqual(RequestFile.decode(Data("select: Newest".utf8)).select, .newest)
    }

    /// Shells expand a tilde at the start of an argument, but not after an equals sign.
    @Test func aTildeIsTheHomeFolder() {
        let home = HomeFolder.path("~")
        #expect(home.hasPrefix("/"))
        expectEqual(
            HomeFolder.expanded(["run", "--out=~/x", "--title=~/x", "~/y", "a=~/b", "--", "--out=~/x"]),
            ["run", "--out=\(home)/x", "--title=~/x", "~/y", "a=~/b", "--", "--out=~/x"])
        expectEqual(HomeFolder.path("~/a", environment: ["HOME": "/home/me"]), "/home/me/a")
        expectEqual(HomeFolder.path("~nobody-has-this-name/a"), "~nobody-has-this-name/a")
    }

    @Test func theVersionIsAFlagToo() {
        do {
            _ = try Arbutus.parseAsRoot(["--version"])
            Issue.record("--version is no command")
        } catch {
            let ending = CommandExit(error, arguments: ["--version"])
            expectTrue(ending.status == 0 && ending.output == "arbutus \(ArbutusVersion.string)")
        }
    }

    @Test func anExpressionMayHoldAnEqualsSignOnlyBeforeItsFormula() throws {
        try expectEqual(request("--expression", " a = nir = red ").expressions[0].formula, "nir = red")
    }

    @Test(arguments: [
        (
            ["A", "--bbox", "1,2,3"],
            "arbutus: invalid value \"1,2,3\" for --bbox: use four numbers: W,S,E,N"
        ),
        (
            ["A", "--bbox", "a,b,c,d"],
            "arbutus: invalid value \"a,b,c,d\" for --bbox: use four numbers: W,S,E,N"
        ),
        (
            ["A", "--bbox", "nan,0,1,1"],
            "arbutus: invalid value \"nan,0,1,1\" for --bbox: use four numbers: W,S,E,N"
        ),
        (
            ["A", "--corners", "1", "2", "3"],
            "arbutus: invalid value \"1\" for --corners: use four numbers: LAT,LON,LAT,LON"
        ),
        (
            ["A", "--bbox", "1,2,3,4", "--corners", "1,2,3,4"],
            "arbutus: --bbox and --corners both set the area; use one of them"
        ),
        (["A", "--range", "1"], "arbutus: invalid value \"1\" for --range: use two numbers: LO,HI"),
        (
            ["A", "--range", "1,-1"],
            "arbutus: --range 1,-1 is empty; use LO,HI with LO below HI"
        ),
        (["A", "--offset", "x"], "arbutus: invalid value \"x\" for --offset: use a number of DN"),
        (["A", "--mask-buffer", "-5"], "arbutus: --mask-buffer -5 is out of range; use 0 to 10000 metres"),
        (
            ["A", "--resolution", "0"],
            "arbutus: --resolution 0 is out of range; give the pixel size in CRS units, up to 1000000"
        ),
        (
            ["A", "--bands", "red"],
            "arbutus: invalid value \"red\" for --bands: use NAME=NUMBER, separated by commas, "
                + "to say where each band is in a file; to write these bands as outputs, use --index red; "
                + "to list the bands and dates, run arbutus inspect"
        ),
        (["A", "--bands", "red=1,RED=2"], "arbutus: --bands names \"red\" twice; name each band once"),
        (
            ["A", "--expression", "nir"],
            "arbutus: --expression \"nir\" has no name; write NAME=EXPR, such as ratio=nir/red"
        ),
        (
            ["A", "--mask", "clouds"],
            "arbutus: invalid mask \"clouds\": use auto, none, or SCL classes separated by "
                + "commas, such as 3,8,9,10"
        ),
        (
            ["A", "--index", "f+o"],
            "arbutus: unknown index \"f+o\"; use ndvi, ndsi, ndwi, ndmi, nbr, evi, savi, "
                + "truecolor, a band by its common name (coastal, blue, green, red, rededge1, rededge2, "
                + "rededge3, nir, nir08, nir09, cirrus, swir16, swir22), or define your own: "
                + "--index NAME=EXPR"
        ),
        (
            ["A", "--layer", "cover.tif"],
            "arbutus: --layer \"cover.tif\" has no name; write NAME=FILE, such as cover=cover.tif"
        ),
        (["A", "A"], "arbutus: scene \"A\" is given twice; remove one"),
        (
            [],
            "arbutus: the request has no scenes; give SAFE folders or files, such as --scene PATH"
        ),
        (
            ["A", "--clamp", "kep"],
            "arbutus: invalid value \"kep\" for --clamp: did you mean keep? Use one of zero, keep"
        ),
        (["A", "--stroe", "x"], "arbutus: Unknown option '--stroe'. Did you mean '--store'?"),
        (["A", "--Index", "nbr"], "arbutus: Unknown option '--Index'. Did you mean '--index'?"),
        (["A", "--title"], "arbutus: Missing value for '--title <title>'"),
    ])
    func anInvalidValueGivesAUsageError(arguments: [String], expected: String) throws {
        var ending: CommandExit?
        do {
            _ = try parsed(["run"] + arguments, as: RunCommand.self).request.validated()
        } catch {
            ending = CommandExit(error, arguments: ["run"] + arguments)
        }
        let found = try unwrap(ending)
        expectEqual(found.errorMessage.split(separator: "\n").first.map(String.init), expected)
        expectEqual(found.status, 2)
        #expect(found.output.isEmpty)
    }

    @Test func helpAndCompletionsExitWithZero() throws {
        for arguments in [["run", "--help"], ["help", "run"], ["--generate-completion-script", "bash"]] {
            do {
                var command = try Arbutus.command(for: arguments)
                try command.run()
                Issue.record("\(arguments) asked for help")
            } catch {
                let ending = CommandExit(error, arguments: arguments)
                expectEqual(ending.status, 0)
                expectTrue(!ending.output.isEmpty && ending.errorMessage.isEmpty)
            }
        }
    }

    @Test func otherErrorsFail() {
        expectEqual(CommandExit(ExitCode(3), arguments: []).status, 3)
        let unreadable = CommandExit(CocoaError(.fileReadNoSuchFile), arguments: [])
        expectEqual(unreadable.status, 1)
        #expect(!unreadable.errorMessage.contains("Error Domain"))
    }
}
