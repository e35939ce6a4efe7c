import Foundation
import TestSupport
import Testing

@testable import Basics
@testable import Requests

/// Tests validation and JSON coding of `MosaicRequest`.
struct MosaicRequestTests {
    private func errorMessage(_ change: (inout MosaicRequest) -> Void) -> String {
        var request = MosaicRequest()
        request.scenes = ["A.SAFE"]
        change(&request)
        do {
            try request.validate()
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    private func decode(_ json: String) throws -> MosaicRequest {
        try JSONDecoder().decode(MosaicRequest.self, from: Data(json.utf8))
    }

    private func decodingError(_ json: String) -> String {
        do {
            _ = try decode(json)
            return "no error"
        } catch {
            return "\(error)"
        }
    }

    @Test func aSensibleRequestIsAccepted() {
        expectEqual(errorMessage { _ in }, "no error")
        expectEqual(
            errorMessage { $0.area = Area(west: 179, south: -17, east: -179, north: -16) }, "no error")
        expectEqual(errorMessage { $0.area = Area(west: -180, south: -90, east: 180, north: 90) }, "no error")
        expectEqual(errorMessage { $0.offset = -1000 }, "no error")
    }

    @Test func absurdNumbersAreRefused() {
        expectEqual(
            errorMessage { $0.maskBuffer = -1 }, "`mask_buffer` -1 is out of range; use 0 to 10000 metres")
        #expect(errorMessage { $0.maskBuffer = .nan }.hasPrefix("`mask_buffer` nan is out of range"))
        #expect(errorMessage { $0.offset = .infinity }.hasPrefix("`offset` inf is out of range"))
        for (bad, shown) in [(0, "0"), (-10, "-10"), (.nan, "nan"), (2e6, "2000000")] as [(Double, String)] {
            #expect(errorMessage { $0.resolution = bad }.hasPrefix("`resolution` \(shown) is out of range"))
        }
        for (low, high) in [(1, 1), (2, 1), (.nan, 1), (0, .infinity)] as [(Double, Double)] {
            #expect(errorMessage { $0.range = ValueRange(low: low, high: high) }.contains("is empty"))
        }
    }

    @Test func absurdAreasAreRefused() {
        let area = { (w: Double, s: Double, e: Double, n: Double) in
            errorMessage { $0.area = Area(west: w, south: s, east: e, north: n) }
        }
        expectEqual(
            area(0, 2, 1, 1), "area 0,2,1,1 is empty: south is not below north (order: W,S,E,N)")
        expectEqual(area(1, 0, 1, 1), "area 1,0,1,1 is empty: west equals east (order: W,S,E,N)")
        #expect(area(180, 0, -180, 1).contains("is empty"))
        #expect(area(0, -91, 1, 1).contains("latitudes range from -90 to 90"))
        #expect(area(0, 0, 190, 1).contains("longitudes range from -180 to 180"))
        #expect(area(.nan, 0, 1, 1).contains("longitudes range from -180 to 180"))
    }

    @Test func namesAreChecked() {
        expectEqual(
            errorMessage { $0.scenes = [] },
            "the request has no scenes; give SAFE folders or files, such as `scenes=PATH`")
        expectEqual(errorMessage { $0.scenes = ["a", "a"] }, "scene \"a\" is given twice; remove one")
        expectEqual(errorMessage { $0.scenes = [""] }, "the path of a scene is empty; give its path")
        #expect(errorMessage { $0.scenes = ["a\0b"] }.contains("invalid path"))
        expectEqual(
            errorMessage { $0.title = "a\nb" }, "the title \"a?b\" contains control characters; remove them"
        )
        #expect(errorMessage { $0.title = String(repeating: "x", count: 201) }.contains("at most 200"))
        #expect(errorMessage { $0.bands = ["a b": 1] }.hasPrefix("`bands` name \"a b\" cannot be used"))
        #expect(errorMessage { $0.bands = ["red": 0] }.hasPrefix("`bands` red=0 is invalid"))
        #expect(errorMessage { $0.mask = .classes([38]) }.hasPrefix("mask class 38 does not exist"))
        #expect(errorMessage { $0.indices = ["f/o"] }.hasPrefix("unknown index \"f/o\""))
    }

    @Test func missingKeysTakeTheDefaults() throws {
        try expectEqual(decode("{}"), MosaicRequest())
        try expectEqual(decode(#"{"title": null}"#), MosaicRequest())
    }

    @Test func aFullRequestSurvivesWriting() throws {
        var request = MosaicRequest()
        request.title = "Tatra"
        request.indices = ["ndvi"]
        request.expressions = [NamedExpression(name: "ratio", formula: "nir/red")]
        request.scenes = ["A.SAFE"]
        request.search = SceneQuery(stac: "earth-search")
        request.found = []
        (request.datetime, request.maxCloud) = (try DateRange("2024-07"), 20)
        (request.search!.datetime, request.search!.maxCloud) = (request.datetime, 20)
        request.bands = ["red": 1]
        request.area = Area(west: 179, south: -17, east: -179.5, north: -16)
        request.clip = "a.geojson"
        (request.fields, request.fieldID) = ("b.gpkg", "plot")
        (request.inset, request.fieldLayer, request.fieldPlace, request.fieldCRS) = (
            5, "l", ["x", "y"], "EPSG:3857"
        )
        (request.radius, request.pixels, request.keep) = (15, true, ["crop"])
        request.items = ["{}"]
        request.select = .leastCloud
        request.each = .month
        request.mask = .classes([3, 8])
        (request.maskFile, request.maskKind) = ("{scene}_mask.tif", .flags)
        (request.nodata, request.valid, request.filter) = ([-1], ValueRange(low: 0, high: 9), "a = 1")
        request.maskBuffer = 60
        (request.offset, request.scale, request.product) = (-1000, 0.0001, "plain")
        request.clamp = .keep
        request.resampling = try ResamplingChoice("cubic,cover=mode")
        (request.statistics, request.type) = (["mean"], try OutputType("int16:0.01"))
        request.averaging = .wavelet
        request.crs = "EPSG:32633"
        request.resolution = 20
        request.colormap = .grey
        request.range = ValueRange(low: 0, high: 5)
        request.png = false
        request.overlay = true
        request.provenance = true
        request.onError = .fail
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
        let written = try JSONEncoder().encode(request)
        try expectEqual(JSONDecoder().decode(MosaicRequest.self, from: written), request)
        let keys = try unwrap(try JSONSerialization.jsonObject(with: written) as? [String: Any]).keys
        expectEqual(Set(keys), Set(RequestOption.all.map(\.key)))
    }

    @Test func aClipMayBeGeoJSONItself() throws {
        try expectEqual(decode(#"{"clip": "a.geojson"}"#).clip, "a.geojson")
        let area = #"{"coordinates":[[[15.5,46.0],[16.0,46.0],[16.0,47.0]]],"type":"Polygon"}"#
        try expectEqual(decode(#"{"clip": \#(area)}"#).clip, area)
        let name = #"{"geometry":null,"properties":{"a \"\\\u0007":true},"type":"Feature"}"#
        try expectEqual(decode(#"{"clip": \#(name)}"#).clip, name)
        #expect(
            decodingError(#"{"clip": [1, 2]}"#).hasPrefix("`clip` must be the path of a file, or GeoJSON"))
    }

    @Test func masksInEveryWrittenForm() throws {
        try expectEqual(decode(#"{"mask": "auto"}"#).mask, .automatic)
        try expectEqual(decode(#"{"mask": "none"}"#).mask, MaskRule.none)
        try expectEqual(decode(#"{"mask": "0,1, 3"}"#).mask, .classes([0, 1, 3]))
        try expectEqual(decode(#"{"mask": [0, 1, 3]}"#).mask, .classes([0, 1, 3]))
        #expect(decodingError(#"{"mask": "clouds"}"#).hasPrefix("invalid mask \"clouds\""))
        expectEqual(decodingError(#"{"mask": "3,3"}"#), "the mask lists a class twice; name each once")
        let encoded = try [MaskRule.automatic, .none, .classes([1])].map {
            String(decoding: try JSONEncoder().encode($0), as: UTF8.self)
        }
        expectEqual(encoded, [#""auto""#, #""none""#, "[1]"])
    }

    @Test func unknownKeysAndWordsAreNamed() {
        expectEqual(
            decodingError(#"{"indexes": ["ndvi"]}"#),
            "the request has an unknown key \"indexes\"; use title, indices, expressions, "
                + "lets, models, rgb, "
                + "bands, product, filter, scenes, items, search, found, datetime, max_cloud, bbox, clip, "
                + "crs, "
                + "resolution, like, fields, field_id, field_layer, field_place, field_crs, inset, "
                + "radius, pixels, keep, statistics, columns, by, select, each, mask, mask_file, "
                + "mask_kind, mask_buffer, offset, scale, nodata, valid, clamp, resampling, averaging, "
                + "on_error, months, "
                + "where, step, fill, layers, function, margin, chunk, pad, function_args, function_files, "
                + "function_memory, function_timeout, function_code, function_probe, "
                + "type, colormap, range, png, overlay, provenance, sheets, sheet")
        expectEqual(
            decodingError(#"{"expressions": [{"name": "a", "formula": "nir", "unit": 1}]}"#),
            "an expression has an unknown key \"unit\"; use name, formula")
        expectEqual(
            decodingError(#"{"select": "frist"}"#),
            "invalid value \"frist\" for select: did you mean first? Use one of "
                + "first, last, newest, least-cloud, mean, "
                + "median, quartile, medoid, min, max, count, sum, std, earliest, latest, slope, sen, "
                + "kendall, geomedian, mode, p1 to p99, max:INDEX, min:INDEX")
        expectEqual(
            decodingError(#"{"bbox": [1, 2, 3]}"#),
            "bbox has 3 numbers; use four: [west, south, east, north]"
        )
        expectEqual(decodingError(#"{"range": [1]}"#), "range has 1 numbers; use two: [low, high]")
    }
}

/// Tests the JSON form of the pixel counts per reason (valid, masked, nodata and so on).
struct ReasonCountsTests {
    @Test func countsAreWrittenByName() throws {
        var counts = ReasonCounts()
        counts[.valid] = 3
        counts[.readFailed] = 2
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys
        let written = try encoder.encode(counts)
        expectEqual(
            String(decoding: written, as: UTF8.self),
            #"{"masked":0,"nodata":0,"outside":0,"readFailed":2,"undefined":0,"valid":3}"#)
        try expectEqual(JSONDecoder().decode(ReasonCounts.self, from: written), counts)
    }
}
