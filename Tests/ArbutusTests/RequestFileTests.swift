import Basics
import Foundation
import Requests
import TestSupport
import Testing

@testable import arbutus

/// Tests reading requests from JSON and YAML files, and the error messages for invalid ones.
struct RequestFileTests {
    private func withFile(_ text: String, _ body: (String) throws -> Void) throws {
        let path = FileManager.default.temporaryDirectory.path + "/arbutus-request-\(UUID().uuidString)"
        try Data(text.utf8).write(to: URL(filePath: path))
        defer { unlink(path) }
        try body(path)
    }

    private func decodingError(_ text: String) -> String {
        do {
            _ = try RequestFile.decode(Data(text.utf8))
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    @Test func flagsReplaceTheFilesValues() throws {
        try withFile("indices: [ndvi]\nscenes: [A, B]\nbbox: [-123, 49, -122, 50]\npng: false\nmask: [3]\n") {
            path in
            let found = try request("--request", path, "--scene", "C", "--png")
            expectEqual(found.scenes, ["C"])
            expectEqual(found.indices, ["ndvi"])
            expectEqual(found.area, Area(west: -123, south: 49, east: -122, north: 50))
            #expect(found.png)
            expectEqual(found.mask, .classes([3]))
        }
    }

    @Test func relativePathsAreLookedForBesideTheFile() throws {
        let folder = FileManager.default.temporaryDirectory.path + "/arbutus-beside-\(UUID().uuidString)"
        try FileManager.default.createDirectory(atPath: folder + "/in", withIntermediateDirectories: true)
        defer { Program.remove(folder) }
        try Data().write(to: URL(filePath: folder + "/field.gpkg"))
        try Data("scenes: [in, nowhere, /tmp, 'https://x/in']\nclip: field.gpkg\n".utf8).write(
            to: URL(filePath: folder + "/job.yaml"))
        let found = try request("--request", folder + "/job.yaml")
        expectEqual(found.scenes, [folder + "/in", "nowhere", "/tmp", "https://x/in"])
        expectEqual(found.clip, folder + "/field.gpkg")
    }

    @Test func whatIsPrintedCanBeRead() throws {
        let original = try request("A", "--bbox", "-1,2,3,4", "--mask", "none", "--offset", "-1000")
        try expectEqual(RequestFile.decode(Data(JSONText.of(original).utf8)), original)
    }

    @Test func yamlAndJSONSayTheSame() throws {
        let json =
            #"{"select": "least-cloud", "range": [0, 1.5], "expressions": [{"name": "a", "formula": "nir"}]}"#
        let yaml = "select: least-cloud\nrange: [0, 1.5]\nexpressions:\n  - name: a\n    formula: nir\n"
        let expected = try RequestFile.decode(Data(json.utf8))
        expectEqual(expected.range, ValueRange(low: 0, high: 1.5))
        try expectEqual(RequestFile.decode(Data(yaml.utf8)), expected)
    }

    @Test(arguments: ["{\"indexes\": []}", "indexes: []"])
    func aMisspeltKeyIsNamed(text: String) {
        #expect(
            decodingError(text).hasPrefix(
                "the request has an unknown key \"indexes\"; use title, indices, "))
    }

    /// Foundation would take the first value, but Python and jq the last.
    @Test func aKeyGivenTwiceIsRefused() {
        #expect(decodingError(#"{"offset": -1000, "offset": 0}"#).contains("offset"))
        #expect(decodingError("offset: -1000\noffset: 0").contains("offset"))
    }

    @Test func yamlMayBeginWithABrace() throws {
        try expectEqual(RequestFile.decode(Data("{scenes: [a], indices: [ndvi]}".utf8)).scenes, ["a"])
        try expectEqual(RequestFile.decode(Data(#"{"title": "\ud83d\ude00 a\/b"}"#.utf8)).title, "😀 a/b")
    }

    @Test(arguments: [
        ("statistics: [Mean, P50]", "statistics: [mean, p50]"), ("columns: Sum", "columns: [sum]"),
        (#"{"statistics": "mean, P50"}"#, "statistics: [mean, p50]"),
        ("resampling: {pop: sum}", "resampling: pop=sum"),
        ("resampling: [cubic, pop=sum]", "resampling: cubic,pop=sum"),
        ("type: 'Int16: 0.001'", "type: int16:0.001"), ("type: {int16: 0.001}", "type: int16:0.001"),
        (#"{"type": {"int16": 0.00001}}"#, "type: int16:0.00001"), ("fill: {linear: 60}", "fill: linear:60"),
        ("select: [p10, P90]", "select: p10,p90"), ("select: {max: ndvi}", "select: max:ndvi"),
        ("indices: ndvi, nbr", "indices: [ndvi, nbr]"), ("keep: Crop", "keep: [Crop]"),
    ])
    func otherSpellingsMeanTheSame(text: String, usual: String) throws {
        let request = try RequestFile.decode(Data(text.utf8))
        expectTrue(try request == RequestFile.decode(Data(usual.utf8)) && request != MosaicRequest())
    }

    @Test func wrongTypesAreNamed() {
        expectEqual(decodingError(#"{"scenes": "A"}"#), "scenes must be a list")
        expectEqual(decodingError(#"{"scenes": [1]}"#), "scenes[0] must be a text")
        expectEqual(decodingError(#"{"png": "yes"}"#), "png must be true or false")
        expectEqual(decodingError(#"{"offset": "x"}"#), "offset must be a number")
        expectEqual(decodingError(#"{"bands": {"red": 1.5}}"#), "bands.red must be an integer")
        expectEqual(decodingError(#"{"expressions": [{"name": "a"}]}"#), "expressions[0] lacks formula")
        expectEqual(decodingError("scenes: [[A]]"), "scenes[0] must be a single value")
        expectEqual(decodingError("[1, 2]"), "the request must be a mapping of keys and values")
        #expect(decodingError("select: frist").hasPrefix("invalid value \"frist\" for select"))
        #expect(decodingError("mask: clouds").hasPrefix("invalid mask \"clouds\""))
    }

    /// PowerShell and old editors save files in these encodings.
    @Test func requestsInUTF16AndWithAByteOrderMarkAreRead() throws {
        let json = "{\"scenes\": [\"Köln\"], \"indices\": [\"ndvi\"], \"title\": \"👩\u{200D}🎨\"}"
        let units = Array(json.utf16)
        let little: [UInt8] = [0xFF, 0xFE] + units.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        let big: [UInt8] = [0xFE, 0xFF] + units.flatMap { [UInt8($0 >> 8), UInt8($0 & 255)] }
        for bytes in [Array(json.utf8), [0xEF, 0xBB, 0xBF] + Array(json.utf8), little, big] {
            let request = try RequestFile.decode(Data(bytes))
            expectEqual(request.scenes, ["Köln"])
            try request.validate()
        }
    }

    @Test func invalidFilesGiveAClearError() {
        expectEqual(
            decodingError("{\"a\": "), "it is not valid JSON or YAML: the text ends too early at byte 6")
        expectEqual(
            decodingError("a: [1"),
            "it is not valid JSON or YAML: 2:1: error: parser: while parsing a flow "
                + "sequence in line 1, column 4, did not find expected ',' or ']'")
        expectEqual(decodingError(""), "it is empty; write at least {}")
        #expect(throws: RequestError("it is not text; save it as JSON or YAML in UTF-8")) {
            try RequestFile.decode(Data([0xFF, 0xFE, 0x00]))
        }
        expectEqual(
            usageError("--request", "/nowhere/r.json"),
            "arbutus: cannot read request \"/nowhere/r.json\": No such file or directory; "
                + "use --request with a JSON or YAML file"
        )
        expectEqual(usageError("--request", "/")?.hasPrefix("arbutus: cannot read request \"/\": "), true)
    }

    @Test func theSchemaHasTheKeysOfTheRequest() throws {
        let schema = try unwrap(
            try JSONSerialization.jsonObject(with: Data(RequestSchema.text.utf8)) as? [String: Any])
        let properties = try unwrap(schema["properties"] as? [String: [String: Any]])
        var request = MosaicRequest()
        request.title = "t"
        request.search = SceneQuery(stac: "earth-search")
        request.found = []
        (request.datetime, request.maxCloud) = (try DateRange("2024"), 20)
        request.area = Area(west: 0, south: 0, east: 1, north: 1)
        request.clip = "c"
        (request.fields, request.fieldID) = ("f", "i")
        (request.inset, request.fieldLayer, request.fieldPlace, request.fieldCRS) = (
            5, "l", ["x", "y"], "EPSG:3857"
        )
        (request.radius, request.pixels, request.keep) = (5, true, ["k"])
        request.items = ["i"]
        request.each = .month
        (request.maskFile, request.maskKind) = ("m", .flags)
        (request.nodata, request.valid, request.filter) = ([-1], ValueRange(low: 0, high: 9), "a = 1")
        (request.offset, request.scale, request.product) = (1, 2, "plain")
        request.crs = "EPSG:4326"
        request.resolution = 1
        request.colormap = .grey
        request.range = ValueRange(low: 0, high: 1)
        request.averaging = .wavelet
        request.statistics = ["mean"]
        request.type = try JSONDecoder().decode(OutputType.self, from: Data(#""int16""#.utf8))
        (request.months, request.condition, request.step) = (try MonthSet("11-3"), "red > 0", .tenDays)
        (request.fill, request.layers, request.like) = (.gauss(7.5), ["cover": "c.tif"], "l.tif")
        request.sheets = 1024
        (request.lets, request.models) = ([NamedExpression(name: "a", formula: "red")], ["m": "m.onnx"])
        (request.rgb, request.columns, request.by) = (["nir", "red", "green"], ["area"], "cover")
        request.sheet = SheetPart(plan: "0a", window: PixelWindow(x: 0, y: 0, width: 9, height: 9), side: 512)
        (request.function, request.functionCode, request.margin) = ("m.py:f", "e30=", 1)
        (request.functionArguments, request.functionFiles) = (["a": "1"], ["w": "w.bin"])
        (request.functionMemory, request.functionTimeout) = (100, 10)
        (request.chunk, request.pad) = (64, true)
        let probe = """
            {"outputs": [], "imports": [], "python": "3.11", "localModules": "", "baseBytes": 0,
            "bytesPerPixel": 0}
            """
        request.functionProbe = try JSONDecoder().decode(FunctionProbe.self, from: Data(probe.utf8))
        let written = try JSONSerialization.jsonObject(with: JSONEncoder().encode(request)) as? [String: Any]
        expectEqual(Set(properties.keys), Set(try unwrap(written).keys))
        let rules = properties["select"]?["anyOf"] as? [[String: Any]]
        #expect(rules?.first?["enum"] as? [String] == SelectionRule.allCases.map(\.rawValue))
        #expect(schema["additionalProperties"] as? Bool == false)
    }
}
