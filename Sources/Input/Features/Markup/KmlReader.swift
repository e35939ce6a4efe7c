/// Reads KML as Google Earth, My Maps, QGIS and phones write it.
struct KmlReader {
    private let limit: Int
    private var layer = FeatureLayer()
    private var warnings: Set<String> = []

    static func read(_ document: XmlDocument, limit: Int) throws -> FeatureFile {
        var reader = KmlReader(limit: limit)
        reader.layer.isTable = false
        reader.read(document.root)
        return try FeatureFile(
            .kml, [reader.layer], warnings: reader.warnings.sorted(), else: "it has no placemarks")
    }

    private init(limit: Int) { self.limit = limit }

    /// Reads a KML element that is a feature or contains features.
    private mutating func read(_ element: XmlElement) {
        switch element.name {
        case "Placemark" where layer.features.count <= limit: placemark(element)
        case "kml", "Document", "Folder", "Create", "Change", "Update":
            for child in element.children { read(child) }
        case "GroundOverlay", "PhotoOverlay":
            warnings.insert("Images on the map (\(element.name)) were left out; upload them as overlays.")
        case "NetworkLink":
            warnings.insert("Linked files (NetworkLink) were left out; save them as KML first.")
        default: return
        }
    }

    private mutating func placemark(_ element: XmlElement) {
        var fault: (any Error)?
        var (parts, fields): ([FeatureShape], [Feature.Attribute]) = ([], [])
        for child in element.children {
            switch child.name {
            case "name": fields.append(("name", child.text))
            case "description": fields.append(("description", HTMLText.plain(child.text)))
            case "address", "phoneNumber": fields.append((child.name, child.text))
            case "author": fields.append(("author", child["name"]?.text ?? ""))
            case "TimeStamp": fields.append(("date", child["when"]?.text ?? ""))
            case "TimeSpan":
                fields.append(("date", (child["begin"] ?? child["end"])?.text ?? ""))
            case "ExtendedData": extendedData(child, &fields)
            default:
                do { if let part = try shape(child, &fields) { parts.append(part) } } catch {
                    fault = fault ?? error
                }
            }
        }
        var feature = Feature(at: "placemark \(layer.features.count + 1)", fields) {
            if let fault { throw fault }
            return parts.count > 1 ? .several(parts) : parts.first
        }
        feature.id = element.attribute("id")
        layer.features.append(feature)
    }

    private func extendedData(_ element: XmlElement, _ fields: inout [Feature.Attribute]) {
        for data in element.children {
            let values = data.isNamed("SchemaData") ? Array(data.children) : [data]
            for value in values {
                guard let name = value.attribute("name") else { continue }
                fields.append((name, (value["value"] ?? value).text))
            }
        }
    }

    /// Parses a geometry element. Returns nil for other elements.
    private func shape(_ element: XmlElement, _ fields: inout [Feature.Attribute]) throws -> FeatureShape? {
        switch element.name {
        case "Point":
            guard let first = try positions(element).first else {
                throw FeatureError("the point has no coordinates")
            }
            return .point(first)
        case "LineString", "LinearRing": return .line(try positions(element))
        case "Polygon":
            let holes = element.children.filter { $0.isNamed("innerBoundaryIs") }
                .flatMap { $0.children.filter { $0.isNamed("LinearRing") } }
            guard let outline = element["outerBoundaryIs"]?["LinearRing"] else {
                throw FeatureError("the polygon has no outline")
            }
            return .area(try ([outline] + holes).map(positions))
        case "MultiGeometry", "MultiTrack":
            var parts: [FeatureShape] = []
            for child in element.children {
                if let part = try shape(child, &fields) { parts.append(part) }
            }
            return .several(parts)
        case "Track":
            var track: [Position] = []
            for child in element.children where child.isNamed("coord") {
                var reader = TextReader(child.text)
                guard let longitude = reader.number(), let latitude = reader.number() else { continue }
                track.append(Position(longitude, latitude))
            }
            if let when = element["when"] { fields.append(("begin", when.text)) }
            return .line(track)
        default: return nil
        }
    }

    /// Parses coordinates such as `15.44,47.07,350 15.45,47.08,351`, also with spaces after the commas.
    private func positions(_ element: XmlElement) throws -> [Position] {
        var reader = TextReader(element["coordinates"]?.text ?? "")
        var positions: [Position] = []
        while !reader.isAtEnd {
            guard let longitude = reader.number(), reader.take(","), let latitude = reader.number() else {
                throw FeatureError(
                    "its coordinates are not “longitude,latitude” at “\(reader.next(20).tidyLine)”")
            }
            var numbers = [longitude, latitude]
            while reader.take(",") { if let number = reader.number() { numbers.append(number) } }
            positions += numbers.count <= 4 ? [Position(longitude, latitude)] : try Self.vertices(numbers)
        }
        return positions
    }

    /// Some programs also write commas between vertices. The numbers are read with or without heights,
    /// whichever gives the shorter line.
    private static func vertices(_ numbers: [Double]) throws -> [Position] {
        func length(_ line: [Position]) -> Double {
            zip(line, line.dropFirst()).map {
                abs($0.longitude - $1.longitude) + abs($0.latitude - $1.latitude)
            }.reduce(0, +)
        }
        let candidates = [3, 2].filter(numbers.count.isMultiple).map { step in
            stride(from: 0, to: numbers.count, by: step).map { Position(numbers[$0], numbers[$0 + 1]) }
        }
        guard let best = candidates.min(by: { length($0) < length($1) }) else {
            throw FeatureError(
                "its coordinates have commas between the vertices; separate vertices with spaces")
        }
        return best
    }
}
