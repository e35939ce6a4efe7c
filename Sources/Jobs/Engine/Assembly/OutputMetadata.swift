import Basics
import Blobs
import Foundation
import Plans
import Projection
import Requests
import Writers

/// Builds the metadata of a job's outputs for TIFF tags and the STAC item. Equal plans give equal text; only
/// `provenance.json` records run times (Outputs.md, Equal bytes).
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
            ("MODELS", plan.rules.models?.map { "\($0) \($1.digest)" }.sorted().joined(separator: "; ")),
            ("KIND", layer.isClasses == true || layer.classes != nil ? "classes" : layer.kind?.rawValue),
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

    /// Returns the first and last acquisition times in RFC 3339, or nothing if the scenes are undated. A
    /// period's explicit time span takes precedence.
    static func times(of scenes: [Scene], in period: MosaicPeriod? = nil) -> [String] {
        let times = period?.span.map { [$0.lowerBound, $0.upperBound] } ?? scenes.compactMap(\.acquired)
        return [times.min(), times.max()].compactMap { $0 }.map(text)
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
    private static func extensions(_ properties: [String: Any], hasColour: Bool, hasRasters: Bool) -> [String]
    {
        let eo = hasColour ? ["eo/v1.1.0"] : properties["eo:cloud_cover"] == nil ? [] : ["eo/v2.0.0"]
        return
            (["projection/v2.0.0"] + (hasRasters ? ["raster/v2.0.0"] : []) + eo + [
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
        let item: [String: Any] = [
            "type": "Feature", "stac_version": "1.1.0",
            "stac_extensions": Self.extensions(
                properties, hasColour: plan.layers.contains { $0.isTrueColour },
                hasRasters: outputs.contains { $0.cog != nil }),
            "id": "arbutus-\(job.identity.description.prefix(16))", "geometry": footprint.geometry,
            "bbox": footprint.bbox, "properties": properties, "assets": try assets(plan),
            "links": links(plan),
        ]
        let options: JSONSerialization.WritingOptions = [
            .prettyPrinted, .sortedKeys, .withoutEscapingSlashes,
        ]
        return Array(try JSONSerialization.data(withJSONObject: item, options: options)) + [0x0A]
    }

    /// Returns the outline with 17 points per edge, split at the antimeridian (RFC 7946, section 3.1.9).
    private func footprint() throws -> (geometry: [String: Any], bbox: [Double]) {
        let grid = job.plan.grid
        let area = try Area(covering: grid.bounds, in: grid.crs)
        let bbox = [area.west, area.south, area.east, area.north].map(Self.rounded)
        let box =
            area.crossesAntimeridian
            ? [ring(area.west, area.south, 180, area.north), ring(-180, area.south, area.east, area.north)]
            : nil
        if let box {
            return (["type": "MultiPolygon", "coordinates": box.map { [$0] }], bbox)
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
        return (["type": "Polygon", "coordinates": [line]], bbox)
    }

    private func ring(_ west: Double, _ south: Double, _ east: Double, _ north: Double) -> [[Double]] {
        [[west, south], [east, south], [east, north], [west, north], [west, south]].map {
            $0.map(Self.rounded)
        }
    }

    /// Rounds degrees to seven decimals, which is about a centimetre.
    private static func rounded(_ degrees: Double) -> Double { (degrees * 1e7).rounded() / 1e7 }

    private func properties(_ plan: MosaicPlan) -> [String: Any] {
        var properties: [String: Any] = [
            "datetime": NSNull(), "processing:software": ["arbutus": ArbutusVersion.string],
            "processing:expression": [
                "format": "text",
                "expression": plan.renderedLayers.map {
                    "\($0.name) = \($0.formulaText)"
                }.joined(separator: "; "),
            ],
            "arbutus:selection": plan.rules.select.metadata,
            "arbutus:mask": OutputMetadata.mask(plan.rules.mask), "arbutus:radiometry": radiometry(plan),
            ResultItem.sideFilesKey: Dictionary(
                uniqueKeysWithValues: sideFiles.map { ($0.name, multihash($0)) }),
            "proj:code": plan.grid.crs.name.hasPrefix("EPSG:") ? plan.grid.crs.name : NSNull(),
            "proj:shape": [plan.grid.rows, plan.grid.columns], "proj:transform": transform(plan.grid),
            "proj:bbox": [
                plan.grid.bounds.left, plan.grid.bounds.bottom, plan.grid.bounds.right, plan.grid.bounds.top,
            ],
        ]
        if !plan.grid.crs.name.hasPrefix("EPSG:") { properties["proj:wkt2"] = plan.grid.crs.name }
        properties["arbutus:read_as"] =
            plan.recognitionCounts.isEmpty ? nil : plan.recognitionCounts.map(Self.members)
        // The grid of a plan with zones serves only to display the fields.
        if plan.hasZones {
            for key in ["proj:shape", "proj:transform", "proj:bbox"] { properties[key] = nil }
            properties["proj:code"] = NSNull()
        }
        if case .tables(let tables, _) = plan.result {
            properties["arbutus:field_id"] = tables.fields.nameColumn.flatMap { $0.isEmpty ? nil : $0 }
            let kinds = tables.fields.kept.map { $0.kind?.rawValue ?? "" }
            if !kinds.isEmpty { properties["arbutus:kept_kinds"] = kinds }
        }
        properties["arbutus:where"] = plan.rules.condition?.text
        if let time = plan.rules.time?.sentence, !time.isEmpty { properties["arbutus:time"] = time }
        if let title = job.request.title { properties["title"] = title }
        if let search = job.request.search { properties["arbutus:search"] = search.sentence.withoutSecrets }
        let times = OutputMetadata.times(of: plan.scenes)
        let series = outputs.filter { $0.period != nil }
        if !series.isEmpty { properties["arbutus:mosaics"] = series.map(Self.mosaic) }
        if case .function(let function) = plan.computation, let program = function.program {
            properties["arbutus:function"] =
                [
                    "name": program.name, "digest": program.code.digest, "arguments": program.arguments,
                    "files": program.files.mapValues(\.digest), "margin": function.margin,
                    "outputs": function.probe?.outputs.map(\.name) ?? [],
                ] as [String: Any]
        }
        if times.count == 2 {
            (properties["start_datetime"], properties["end_datetime"]) = (times[0], times[1])
        } else {
            // STAC requires a time, so undated scenes get the widest possible range.
            properties["start_datetime"] = "1970-01-01T00:00:00Z"
            properties["end_datetime"] = "9999-12-31T23:59:59Z"
        }
        let clouds = plan.scenes.compactMap(\.cloudCover)
        if clouds.count == plan.scenes.count, !clouds.isEmpty {
            properties["eo:cloud_cover"] =
                ((clouds.reduce(0, +) / Double(clouds.count)) * 100).rounded() / 100
        }
        return properties
    }

    private static func members(of count: RecognitionCount) -> [String: Any] {
        let reading = count.reading
        let all: [String: Any?] = [
            "product": reading.product, "title": reading.title, "evidence": reading.evidence.rawValue,
            "mask": reading.mask,
            "mask_evidence": reading.maskEvidence?.rawValue, "scenes": count.scenes,
        ]
        return all.compactMapValues { $0 }
    }

    /// Lists the scenes' offsets and scales with their origins: reflectance = scale · (number + offset).
    private func radiometry(_ plan: MosaicPlan) -> [[String: Any]] {
        var scenes: [String: [String]] = [:]
        var facts: [String: [String: Any]] = [:]
        for scene in plan.scenes {
            for (radiometry, reason) in scene.radiometries(of: plan.usedBands) {
                let key = "\(radiometry.offset) \(radiometry.scale) \(reason)"
                scenes[key, default: []].append(scene.id)
                facts[key] = ["offset": radiometry.offset, "scale": radiometry.scale, "reason": reason]
            }
        }
        return facts.sorted { $0.key < $1.key }.map { key, fact in
            fact.merging(["scenes": scenes[key, default: []]]) { $1 }
        }
    }

    private func transform(_ grid: Grid) -> [Double] {
        [grid.pixelWidth, 0, grid.originX, 0, -grid.pixelHeight, grid.originY]
    }

    /// Describes one mosaic of a time series. A mosaic without a valid pixel has no `href`.
    private static func mosaic(_ output: WrittenOutput) -> [String: Any] {
        var fields: [String: Any] = [
            "name": output.layer.name, "index": output.band, "period": output.period?.name ?? "",
            "scenes": output.scenes.map(\.id),
            "valid_percent": 100 * Double(output.counts[.valid]) / Double(max(1, output.counts.total)),
        ]
        fields.merge(time(of: output)) { $1 }
        if let cog = output.cog { fields["href"] = "./\(cog.name)" }
        return fields
    }

    /// Returns the STAC time fields of a period's mosaic: `datetime` for one instant, or else a range.
    private static func time(of output: WrittenOutput) -> [String: Any] {
        guard output.period != nil else { return [:] }
        let times = OutputMetadata.times(of: output.scenes, in: output.period)
        guard let first = times.first, let last = times.last else { return [:] }
        return first == last ? ["datetime": first] : ["start_datetime": first, "end_datetime": last]
    }

    private func assets(_ plan: MosaicPlan) throws -> [String: Any] {
        let metres = plan.grid.pixelWidth * (try CoordinateSystem(plan.grid.crs).metresPerUnit)
        var assets: [String: Any] = [:]
        for output in outputs {
            if let table = output.table {
                assets[output.layer.name] = asset(
                    table, "text/csv", ["data"], ["title": "\(output.layer.title) of each field"])
            }
            guard let cog = output.cog else { continue }
            var time = Self.time(of: output)
            if output.layer.result?.hasTime == false { time["arbutus:timeless"] = true }
            var band: [String: Any] = [
                "name": output.band, "description": output.layer.title, "data_type": "float32",
                "nodata": "nan",
                "raster:spatial_resolution": metres,
            ]
            band["unit"] = output.layer.unit
            band["arbutus:classes"] = Self.classes(of: output.layer)
            if output.statistics.count > 0 {
                band["statistics"] = [
                    "minimum": Double(output.statistics.minimum),
                    "maximum": Double(output.statistics.maximum),
                    "mean": output.statistics.mean, "stddev": output.statistics.standardDeviation,
                    "valid_percent": 100 * Double(output.statistics.count)
                        / Double(max(1, output.counts.total)),
                ]
            }
            let isColour = output.layer.isTrueColour
            let bands = isColour ? Self.colourBands(ColourScale(output.layer), metres) : ["bands": [band]]
            assets[output.layer.name] = asset(
                cog, "image/tiff; application=geotiff; profile=cloud-optimized",
                isColour && output.layer.isStretched != true ? ["data", "reflectance"] : ["data"],
                time.merging(bands) { $1 }.merging(["title": output.layer.title]) { $1 })
            guard let png = output.png else { continue }
            assets[key("\(output.layer.name)-png", png)] = asset(
                png, "image/png", ["visual", "overview"],
                time.merging([
                    "title": isColour
                        ? "\(output.layer.title), for display"
                        : "\(output.layer.title), coloured from \(output.layer.range.low) to "
                            + "\(output.layer.range.high)"
                ]) { $1 })
        }
        for file in extra {
            let type = file.name.hasSuffix(".tif") ? "image/tiff; application=geotiff" : "image/png"
            let name = file.name.split(separator: ".").dropLast().joined(separator: "-")
            assets[key(name, file)] = asset(
                file, type, [file.name.hasSuffix(".tif") ? "metadata" : "overview"], [:])
        }
        return assets
    }

    private static func classes(of layer: OutputLayer) -> [[String: Any]]? {
        guard layer.classes != nil else { return nil }
        return layer.legend.map { member, _, colour in
            var entry: [String: Any] = ["value": member.value, "color": colour.hex]
            entry["name"] = member.name
            return entry
        }
    }

    /// Returns the band metadata that identifies red, green and blue and scales them to reflectance.
    private static func colourBands(_ colours: ColourScale, _ metres: Double) -> [String: Any] {
        let names = colours.names
        return [
            "eo:bands": names.map {
                BandName.common.contains($0) && !$0.hasPrefix("rededge")
                    ? ["name": $0, "common_name": $0] : ["name": $0]
            },
            "bands": names.map { name in
                [
                    "name": name, "data_type": "uint16", "nodata": 0, "raster:scale": colours.scale,
                    "raster:offset": colours.offset, "raster:spatial_resolution": metres,
                ]
            },
        ]
    }

    /// Returns an image's asset key, or its file name if an output already has that key.
    private func key(_ wanted: String, _ file: WrittenFile) -> String {
        outputs.contains { $0.layer.name == wanted } ? file.name : wanted
    }

    /// `file:checksum` is a multihash: 0xb220 (BLAKE2b-256) as a varint, 0x20 bytes, the digest
    /// (https://github.com/multiformats/multicodec).
    private func multihash(_ file: WrittenFile) -> String { "a0e40220\(file.digest)" }

    private func asset(
        _ file: WrittenFile, _ type: String, _ roles: [String], _ more: [String: Any]
    ) -> [String: Any] {
        more.merging([
            "href": "./\(file.name)", "type": type, "roles": roles, "file:size": file.bytes,
            "file:checksum": multihash(file),
        ]) { $1 }
    }

    private func links(_ plan: MosaicPlan) -> [[String: Any]] {
        plan.scenes.map { scene in
            let address = plan.usedBands.compactMap { scene.bands[$0]?.file.address }.first ?? scene.id
            return ["rel": "derived_from", "href": Self.link(address), "title": scene.id]
        }
    }

    /// Converts an address to a URL or an absolute path, because the item is not stored in the job's working
    /// directory.
    private static func link(_ address: String) -> String {
        let location = Location(address)
        if location.fileSystem == .web || [.s3, .google].contains(location.store) {
            return location.spelling.withoutSecrets
        }
        let address = SubdatasetName(address)?.file ?? address
        let path = address.hasPrefix("/") ? address.withoutSecrets : URL(filePath: address).path
        return path.addingPercentEncoding(withAllowedCharacters: .urlPathAllowed) ?? path
    }
}
