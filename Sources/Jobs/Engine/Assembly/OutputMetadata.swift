import Basics
import Blobs
import Foundation
import Plans
import Projection
import Requests
import Writers

/// Builds the metadata of a job's outputs for TIFF tags and the STAC item. Equal plans give equal text; only
/// `provenance.json` records run times (Outputs.md, Identical files).
enum OutputMetadata {
    /// The COG's metadata items.
    static func items(_ plan: MosaicPlan, _ layer: OutputLayer, in period: MosaicPeriod?) -> [(
        key: String, value: String
    )] {
        var items = [
            (key: "ARBUTUS_VERSION", value: ArbutusVersion.string), ("INDEX", layer.name),
            ("TITLE", layer.title), ("FORMULA", layer.formulaText),
            ("SELECTION", selection(plan, layer)),
            ("MASK", mask(plan.rules.mask)), ("AREA_OR_POINT", "Area"),
        ]
        let more: [(String, String?)] = [
            ("UNIT", layer.unit), ("WHERE", plan.rules.condition?.text),
            ("TIME", plan.rules.time?.sentence),
            ("CLASSES", layer.classes?.map(\.title).joined(separator: "; ")),
            ("CLASS_COLORS", layer.legend.map(\.colour.hex).joined(separator: " ")),
            ("MODELS", plan.rules.models?.map { "\($0) \($1.digest)" }.sorted().joined(separator: "; ")),
            ("KIND", layer.meaning.kind?.rawValue), ("INFERRED", layer.meaning.isInferred ? "classes" : nil),
            ("PERIOD", period?.name), ("FUNCTION", plan.functionProgram?.code.digest),
        ]
        for case (let key, let value?) in more where !value.isEmpty { items.append((key, value)) }
        return items
            + zip(["START_DATETIME", "END_DATETIME"], times(of: plan.scenes, in: period)).map {
                ($0, $1)
            }
    }

    private static func selection(_ plan: MosaicPlan, _ layer: OutputLayer) -> String {
        guard case .overTime(let formula) = layer.formula else { return plan.rules.select.metadata }
        guard !formula.method.isEmpty else { return "by the formula" }
        return plan.rules.select.rules.count > 1 ? formula.method : plan.rules.select.metadata
    }

    /// Returns the first and last time that the scenes cover in RFC 3339, or nothing if they are undated. The
    /// span of a period's time steps takes precedence.
    static func times(of scenes: [Scene], in period: MosaicPeriod? = nil) -> [String] {
        let own = scenes.filter { period?.span?.contains($0.acquired ?? .nan) ?? true }
        let starts = own.compactMap(\.acquired)
        // A span that reaches from the first scene to the last lacks the rest of their periods.
        let steps = period?.span.flatMap {
            $0.lowerBound == starts.min() && $0.upperBound == starts.max() ? nil : $0
        }
        return (steps ?? Scene.span(of: own)).map { [text($0.lowerBound), text($0.upperBound)] } ?? []
    }

    private static func text(_ seconds: Double) -> String {
        Timestamp.text(seconds.rounded())
    }

    static func mask(_ rule: MaskRule) -> String {
        switch rule {
        case .automatic: CloudMask.defaultClasses.map(String.init).joined(separator: ",")
        case .none: "none"
        case .classes(let classes): classes.map(String.init).joined(separator: ",")
        }
    }
}

/// `mosaic.json`: a STAC 1.1 item with the projection (v2.0), raster (v2.0), eo (v2.0), processing (v1.2) and
/// file (v2.1) extensions.
struct StacItemWriter {
    let job: RenderPlan
    let outputs: [WrittenOutput]
    let extra: [WrittenFile]
    /// The sidecar files, which are not assets. The item lists them so that the next job in the folder knows
    /// which files it may replace or remove.
    let sideFiles: [WrittenFile]

    /// Returns the schema URLs of the STAC extensions in use. Listing an unused one would be invalid. Colour
    /// images need `eo` v1: readers find red, green and blue by `eo:bands`, which v2 dropped.
    private static func extensions(
        _ properties: [String: JSONValue], hasColour: Bool, hasRasters: Bool, hasClasses: Bool
    )
        -> [String]
    {
        let eo = hasColour ? ["eo/v1.1.0"] : properties["eo:cloud_cover"] == nil ? [] : ["eo/v2.0.0"]
        let raster = (hasRasters ? ["raster/v2.0.0"] : []) + (hasClasses ? ["classification/v2.0.0"] : [])
        return
            (["projection/v2.0.0"] + raster + eo + [
                "processing/v1.2.0", "file/v2.1.0",
            ]).map {
                "https://stac-extensions.github.io/\($0)/schema.json"
            }
    }

    /// The item as JSON with sorted keys.
    func json() throws -> [UInt8] {
        let plan = job.plan
        let footprint = try footprint()
        let properties = properties(plan)
        let extensions = Self.extensions(
            properties, hasColour: plan.layers.contains { $0.isTrueColour },
            hasRasters: outputs.contains { $0.cog != nil },
            hasClasses: outputs.contains { $0.cog != nil && $0.layer.classes != nil })
        let item: JSONValue = [
            "type": "Feature", "stac_version": "1.1.0",
            "stac_extensions": .texts(extensions),
            "id": "arbutus-\(job.identity.description.prefix(16))", "geometry": footprint.geometry,
            "bbox": .numbers(footprint.bbox), "properties": .object(properties),
            "assets": .object(try assets(plan)), "links": .list(links(plan)),
        ]
        return Array(try item.written(indented: true).utf8) + [0x0A]
    }

    /// Returns the outline with 17 points per edge, split at the antimeridian (RFC 7946, section 3.1.9).
    private func footprint() throws -> (geometry: JSONValue, bbox: [Double]) {
        let grid = job.plan.grid
        // The outer pixels of a world map may reach beyond the globe.
        let area =
            (try? Area(covering: grid.bounds, in: grid.crs))
            ?? Area(west: -180, south: -90, east: 180, north: 90)
        let bbox = [area.west, area.south, area.east, area.north].map(Self.rounded)
        let box =
            area.crossesAntimeridian
            ? [ring(area.west, area.south, 180, area.north), ring(-180, area.south, area.east, area.north)]
            : nil
        if let box {
            return (["type": "MultiPolygon", "coordinates": .list(box.map { [$0] })], bbox)
        }
        guard area.east - area.west < 360 else {
            let whole = ring(area.west, area.south, area.east, area.north)
            return (["type": "Polygon", "coordinates": [whole]], bbox)
        }
        let bounds = grid.bounds
        var x: [Double] = []
        var y: [Double] = []
        let corners = [
            (bounds.left, bounds.bottom), (bounds.right, bounds.bottom), (bounds.right, bounds.top),
            (bounds.left, bounds.top), (bounds.left, bounds.bottom),
        ]
        for (from, to) in zip(corners, corners.dropFirst()) {
            for step in 0..<16 {
                x.append(from.0 + (to.0 - from.0) * Double(step) / 16)
                y.append(from.1 + (to.1 - from.1) * Double(step) / 16)
            }
        }
        try CoordinateTransform(from: grid.crs, to: .wgs84).transform(x: &x, y: &y)
        // Longitudes are wrapped to match the bbox, because a raster's may run up to 360.
        let centre = (area.west + area.east) / 2
        x = x.map { $0 + ((centre - $0) / 360).rounded() * 360 }
        var line = zip(x, y).filter { $0.0.isFinite }.map { [Self.rounded($0.0), Self.rounded($0.1)] }
        if let first = line.first { line.append(first) }
        return (["type": "Polygon", "coordinates": [.list(line.map(JSONValue.numbers))]], bbox)
    }

    private func ring(_ west: Double, _ south: Double, _ east: Double, _ north: Double) -> JSONValue {
        let corners = [[west, south], [east, south], [east, north], [west, north], [west, south]]
        return .list(corners.map { .numbers($0.map(Self.rounded)) })
    }

    /// Rounds degrees to seven decimals, which is about a centimetre.
    private static func rounded(_ degrees: Double) -> Double { (degrees * 1e7).rounded() / 1e7 }

    private func properties(_ plan: MosaicPlan) -> [String: JSONValue] {
        let formulas = plan.renderedLayers.map { "\($0.name) = \($0.formulaText)" }
        let bounds = plan.grid.bounds
        var properties: [String: JSONValue] = [
            "datetime": .none, "processing:software": ["arbutus": .text(ArbutusVersion.string)],
            "processing:expression": [
                "format": "text", "expression": .text(formulas.joined(separator: "; ")),
            ],
            "arbutus:selection": .text(plan.rules.select.metadata),
            "arbutus:mask": .text(OutputMetadata.mask(plan.rules.mask)),
            "arbutus:radiometry": .list(radiometry(plan)),
            ResultItem.sideFilesKey: .object(
                Dictionary(uniqueKeysWithValues: sideFiles.map { ($0.name, multihash($0)) })),
            "proj:code": plan.grid.crs.name.hasPrefix("EPSG:") ? .text(plan.grid.crs.name) : .none,
            "proj:shape": [.integer(plan.grid.rows), .integer(plan.grid.columns)],
            "proj:transform": .numbers(transform(plan.grid)),
            "proj:bbox": .numbers([bounds.left, bounds.bottom, bounds.right, bounds.top]),
        ]
        if !plan.grid.crs.name.hasPrefix("EPSG:") { properties["proj:wkt2"] = .text(plan.grid.crs.name) }
        properties["arbutus:read_as"] =
            plan.recognitionCounts.isEmpty ? nil : .list(plan.recognitionCounts.map(Self.members))
        // The grid of a plan with zones serves only to display the fields.
        if plan.hasZones {
            for key in ["proj:shape", "proj:transform", "proj:bbox"] { properties[key] = nil }
            properties["proj:code"] = JSONValue.none
        }
        if case .tables(let tables, _) = plan.result {
            properties["arbutus:field_id"] = tables.fields.nameColumn.flatMap { $0.isEmpty ? nil : .text($0) }
            let kinds = tables.fields.kept.map { $0.kind?.rawValue ?? "" }
            if !kinds.isEmpty { properties["arbutus:kept_kinds"] = .texts(kinds) }
        }
        if let condition = plan.rules.condition { properties["arbutus:where"] = .text(condition.text) }
        if let time = plan.rules.time?.sentence, !time.isEmpty { properties["arbutus:time"] = .text(time) }
        if case let numbers = AreaReport.all(of: plan), !numbers.isEmpty {
            properties[ResultItem.areaStatisticsKey] = .list(numbers.map(Self.members))
        }
        if outputs.contains(where: { $0.counts[.readFailed] > 0 }) {
            properties[ResultItem.gapsKey] = .flag(true)
        }
        if let title = job.request.title { properties["title"] = .text(title) }
        if let search = job.request.search {
            properties["arbutus:search"] = .text(search.sentence.withoutSecrets)
        }
        let times = OutputMetadata.times(of: plan.scenes)
        let series = outputs.filter { $0.period != nil }
        if !series.isEmpty { properties["arbutus:mosaics"] = .list(series.map(Self.mosaic)) }
        if case .function(let function) = plan.computation, let program = function.program {
            properties["arbutus:function"] = Self.facts(of: function, program)
        }
        if times.count == 2 {
            properties["start_datetime"] = .text(times[0])
            properties["end_datetime"] = .text(times[1])
        } else {
            // STAC requires a time, so undated scenes get the widest possible range.
            properties["start_datetime"] = "1970-01-01T00:00:00Z"
            properties["end_datetime"] = "9999-12-31T23:59:59Z"
        }
        properties["eo:cloud_cover"] = cloudCover(plan).map { .number(($0 * 100).rounded() / 100) }
        return properties
    }

    private static func members(of number: AreaReport) -> JSONValue {
        var members: [String: JSONValue] = [
            "text": .text(number.text), "value": number.value.map(JSONValue.number) ?? JSONValue.none,
        ]
        members["period"] = number.period.map(JSONValue.text)
        members["error"] = number.error.map(JSONValue.number)
        return .object(members)
    }

    private static func members(of count: RecognitionCount) -> JSONValue {
        let reading = count.reading
        let texts: [String: String?] = [
            "product": reading.product, "title": reading.title, "evidence": reading.evidence.rawValue,
            "mask": reading.mask,
            "mask_evidence": reading.maskEvidence?.rawValue,
        ]
        var members = texts.compactMapValues { $0.map(JSONValue.text) }
        members["scenes"] = .integer(count.scenes)
        return .object(members)
    }

    /// Lists the scenes' offsets and scales with their origins: reflectance = scale · (number + offset).
    private func radiometry(_ plan: MosaicPlan) -> [JSONValue] {
        var scenes: [String: [String]] = [:]
        var facts: [String: [String: JSONValue]] = [:]
        let bands = plan.usedBands
        for scene in plan.scenes {
            for (radiometry, reason) in scene.radiometries(of: bands) {
                let key = "\(radiometry.offset) \(radiometry.scale) \(reason)"
                scenes[key, default: []].append(scene.id)
                facts[key] = [
                    "offset": .number(radiometry.offset), "scale": .number(radiometry.scale),
                    "reason": .text(reason),
                ]
            }
        }
        return facts.sorted { $0.key < $1.key }.map { key, fact in
            .object(fact.merging(["scenes": .texts(scenes[key, default: []])]) { $1 })
        }
    }

    private func transform(_ grid: Grid) -> [Double] {
        [grid.pixelWidth, 0, grid.originX, 0, -grid.pixelHeight, grid.originY]
    }

    /// Describes one mosaic of a time series. A mosaic without a valid pixel has no `href`.
    private static func mosaic(_ output: WrittenOutput) -> JSONValue {
        let validPercent = 100 * Double(output.counts[.valid]) / Double(max(1, output.counts.total))
        var fields: [String: JSONValue] = [
            "name": .text(output.layer.name), "index": .text(output.band),
            "period": .text(output.period?.name ?? ""),
            "scenes": .texts(output.scenes.filter { !$0.isPlaceholder }.map(\.id)),
            "valid_percent": .number(validPercent),
        ]
        fields.merge(time(of: output)) { $1 }
        if let cog = output.cog { fields["href"] = "./\(cog.name)" }
        return .object(fields)
    }

    private static func facts(of function: PlannedFunction, _ program: PlannedFunction.Program) -> JSONValue {
        var facts: [String: JSONValue] = [
            "name": .text(program.name), "digest": .text(program.code.digest),
            "arguments": .object(program.arguments.mapValues(JSONValue.text)),
            "files": .object(program.files.mapValues { .text($0.digest) }),
            "margin": .integer(function.margin),
            "outputs": .texts(function.probe?.outputs.map(\.name) ?? []),
        ]
        let slices = (function.probe?.outputs ?? []).compactMap { output -> JSONValue? in
            guard let slice = output.slice else { return nil }
            let texts = [
                "output": output.name, "variable": slice.variable, "dimension": slice.dimension,
                "label": slice.label,
            ]
            return .object(texts.mapValues(JSONValue.text))
        }
        if !slices.isEmpty { facts["slices"] = .list(slices) }
        return .object(facts)
    }

    /// Returns the STAC time fields of a period's mosaic: `datetime` for one instant, or else a range.
    private static func time(of output: WrittenOutput) -> [String: JSONValue] {
        guard output.period != nil else { return [:] }
        let times = OutputMetadata.times(of: output.scenes, in: output.period)
        guard let first = times.first, let last = times.last else { return [:] }
        return first == last
            ? ["datetime": .text(first)] : ["start_datetime": .text(first), "end_datetime": .text(last)]
    }

    private func assets(_ plan: MosaicPlan) throws -> [String: JSONValue] {
        let metres = plan.grid.pixelWidth * (try CoordinateSystem(plan.grid.crs).metresPerUnit)
        var assets: [String: JSONValue] = [:]
        for output in outputs {
            if let table = output.table {
                assets[output.layer.name] = asset(
                    table, "text/csv", ["data"], ["title": "\(output.layer.title) of each field"])
            }
            guard let cog = output.cog else { continue }
            var time = Self.time(of: output)
            if output.layer.result?.hasTime == false { time["arbutus:timeless"] = .flag(true) }
            var band: [String: JSONValue] = [
                "name": .text(output.band), "description": .text(output.layer.title),
                "data_type": "float32", "nodata": "nan", "raster:spatial_resolution": .number(metres),
            ]
            if let storage = output.layer.storage {
                band["data_type"] = .text(storage.sample.rawValue)
                band["nodata"] = .integer(storage.nodata)
                band["raster:scale"] = .number(storage.scale)
                band["raster:offset"] = .number(storage.offset)
            }
            band["unit"] = output.layer.unit.map(JSONValue.text)
            band["arbutus:classes"] = Self.classes(of: output.layer)
            band["classification:classes"] = Self.standardClasses(of: output.layer)
            band[BandMeaning.ResultKeys.kind] = output.layer.meaning.kind.map { .text($0.rawValue) }
            if output.layer.meaning.isInferred { band[BandMeaning.ResultKeys.inferred] = .flag(true) }
            if output.layer.isClasses == true { band[BandMeaning.ResultKeys.categorical] = .flag(true) }
            if output.statistics.count > 0 {
                let statistics: [String: Double] = [
                    "minimum": Double(output.statistics.minimum),
                    "maximum": Double(output.statistics.maximum),
                    "mean": output.statistics.mean, "stddev": output.statistics.standardDeviation,
                    "valid_percent": 100 * Double(output.statistics.count)
                        / Double(max(1, output.counts.total)),
                ]
                band["statistics"] = .object(statistics.mapValues(JSONValue.number))
            }
            let isColour = output.layer.isTrueColour
            var bands =
                isColour ? Self.colourBands(ColourScale(output.layer), metres) : ["bands": [.object(band)]]
            // Some readers look for the classes in the band, and others in the asset.
            bands["classification:classes"] = band["classification:classes"]
            assets[output.layer.name] = asset(
                cog, "image/tiff; application=geotiff; profile=cloud-optimized",
                isColour && output.layer.isStretched != true ? ["data", "reflectance"] : ["data"],
                time.merging(bands) { $1 }.merging(["title": .text(output.layer.title)]) { $1 })
            guard let png = output.png else { continue }
            let title =
                isColour
                ? "\(output.layer.title), for display"
                : "\(output.layer.title), coloured from \(output.layer.range.low) to "
                    + "\(output.layer.range.high)"
            assets[key("\(output.layer.name)-png", png)] = asset(
                png, "image/png", ["visual", "overview"], time.merging(["title": .text(title)]) { $1 })
        }
        for file in extra {
            let type = file.name.hasSuffix(".tif") ? "image/tiff; application=geotiff" : "image/png"
            let name = file.name.split(separator: ".").dropLast().joined(separator: "-")
            assets[key(name, file)] = asset(
                file, type, [file.name.hasSuffix(".tif") ? "metadata" : "overview"], [:])
        }
        return assets
    }

    private static func classes(of layer: OutputLayer) -> JSONValue? {
        guard layer.classes != nil else { return nil }
        let entries = layer.legend.map { member, _, colour -> JSONValue in
            var entry: [String: JSONValue] = ["value": .integer(member.value), "color": .text(colour.hex)]
            entry["name"] = member.name.map(JSONValue.text)
            return .object(entry)
        }
        return .list(entries)
    }

    /// Returns the classes for the classification extension, whose names allow only a few characters.
    private static func standardClasses(of layer: OutputLayer) -> JSONValue? {
        guard layer.classes != nil else { return nil }
        let entries = layer.legend.map { member, _, colour -> JSONValue in
            let words = (member.name ?? "").split { !$0.isASCII || !$0.isLetter && !$0.isNumber }
            return [
                "value": .integer(member.value), "title": .text(member.name ?? "\(member.value)"),
                "name": .text(words.isEmpty ? "\(member.value)" : words.joined(separator: "_")),
                "color_hint": .text(colour.hex.dropFirst().uppercased()),
            ]
        }
        return .list(entries)
    }

    /// Returns the percentage of the observed pixels that clouds still hide. Without masks, the mean of the
    /// scenes is the only estimate.
    private func cloudCover(_ plan: MosaicPlan) -> Double? {
        let clouds = plan.scenes.compactMap(\.cloudCover)
        guard clouds.count == plan.scenes.count, !clouds.isEmpty else { return nil }
        let masked = outputs.reduce(0) { $0 + $1.counts[.masked] }
        let observed = outputs.reduce(masked) { $0 + $1.counts[.valid] + $1.counts[.undefined] }
        // The pixels that fail a condition count as masked too.
        guard observed > 0, plan.rules.condition == nil, plan.rules.mask != .none,
            plan.scenes.allSatisfy({ $0.outline.classification != nil })
        else { return clouds.reduce(0, +) / Double(clouds.count) }
        return 100 * Double(masked) / Double(observed)
    }

    /// Returns the band metadata that identifies red, green and blue and scales them to reflectance.
    private static func colourBands(_ colours: ColourScale, _ metres: Double) -> [String: JSONValue] {
        let spectralBands = colours.names.map { name -> JSONValue in
            BandName.common.contains(name) && !name.hasPrefix("rededge")
                ? ["name": .text(name), "common_name": .text(name)] : ["name": .text(name)]
        }
        let bands = colours.names.map { name -> JSONValue in
            [
                "name": .text(name), "data_type": "uint16", "nodata": .integer(0),
                "raster:scale": .number(colours.scale), "raster:offset": .number(colours.offset),
                "raster:spatial_resolution": .number(metres),
            ]
        }
        return ["eo:bands": .list(spectralBands), "bands": .list(bands)]
    }

    /// Returns an image's asset key, or its file name if an output already has that key.
    private func key(_ wanted: String, _ file: WrittenFile) -> String {
        outputs.contains { $0.layer.name == wanted } ? file.name : wanted
    }

    /// `file:checksum` is a multihash: 0xb220 (BLAKE2b-256) as a varint, 0x20 bytes, the digest
    /// (https://github.com/multiformats/multicodec).
    private func multihash(_ file: WrittenFile) -> JSONValue { "a0e40220\(file.digest)" }

    private func asset(
        _ file: WrittenFile, _ type: String, _ roles: [String], _ more: [String: JSONValue]
    ) -> JSONValue {
        let members: [String: JSONValue] = [
            "href": "./\(file.name)", "type": .text(type), "roles": .texts(roles),
            "file:size": .integer(file.bytes), "file:checksum": multihash(file),
        ]
        return .object(more.merging(members) { $1 })
    }

    private func links(_ plan: MosaicPlan) -> [JSONValue] {
        let bands = plan.usedBands
        let scenes: [JSONValue] = plan.scenes.filter { !$0.isPlaceholder }.map { scene in
            let address = bands.compactMap { scene.bands[$0]?.file.address }.first ?? scene.id
            return ["rel": "derived_from", "href": .text(Self.link(address)), "title": .text(scene.id)]
        }
        let results = Set(job.request.resultInputs.map(\.job)).sorted()
        return scenes + results.map { ["rel": .text(ResultItem.inputRelation), "href": "job:\($0)"] }
    }

    /// Converts an address to a URL or an absolute path, because the item is not stored in the job's working
    /// directory.
    private static func link(_ address: String) -> String {
        let location = Location(address)
        if [.web, .job].contains(location.fileSystem) || [.s3, .google].contains(location.store) {
            return location.spelling.withoutSecrets
        }
        let address = SubdatasetName(address)?.file ?? address
        let path = address.hasPrefix("/") ? address.withoutSecrets : URL(filePath: address).path
        return path.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed) ?? path
    }
}
