/// Reads KML as Google Earth, My Maps, QGIS and phones write it.
struct KmlReader {
    private var collector: EntryCollector
    private var count = 0

    static func read(_ document: XmlDocument, _ collector: EntryCollector) throws -> ReadEntries {
        var reader = KmlReader(collector: collector)
        try reader.read(document.root)
        return try reader.collector.finished("it has no placemarks")
    }

    private init(collector: EntryCollector) { self.collector = collector }

    /// Reads an element with features in it, or one that is a feature.
    private mutating func read(_ element: XmlElement) throws {
        switch element.name {
        case "Placemark": try placemark(element)
        case "kml", "Document", "Folder", "Create", "Change", "Update":
            for child in element.children { try read(child) }
        case "GroundOverlay", "PhotoOverlay":
            collector.warn("Pictures on the map (\(element.name)) were left out; upload them as overlays.")
        case "NetworkLink":
            collector.warn("Linked files (NetworkLink) were left out; save them as KML first.")
        default: return
        }
    }

    private mutating func placemark(_ element: XmlElement) throws {
        count += 1
        var (parts, fields): ([Entry.Shape], [EntryCollector.Field]) = ([], [])
        for child in element.children {
            switch child.name {
            case "name": fields.append(("name", child.text))
            case "description": fields.append(("description", WebText.plain(child.text)))
            case "address", "phoneNumber": fields.append((child.name, child.text))
            case "author": fields.append(("author", child["name"]?.text ?? ""))
            case "TimeStamp": fields.append(("date", child["when"]?.text ?? ""))
            case "TimeSpan":
                fields.append(("date", (child["begin"] ?? child["end"])?.text ?? ""))
            case "ExtendedData": extendedData(child, &fields)
            default:
                do { if let part = try shape(child, &fields) { parts.append(part) } } catch {
                    return collector.passOver("placemark \(count): \(error)")
                }
            }
        }
        guard !parts.isEmpty else { return collector.passOver("placemark \(count) has no geometry") }
        try collector.add(parts.count == 1 ? parts[0] : .several(parts), fields, at: "placemark \(count)")
    }

    private func extendedData(_ element: XmlElement, _ fields: inout [EntryCollector.Field]) {
        for data in element.children {
            let values = data.isNamed("SchemaData") ? Array(data.children) : [data]
            for value in values {
                guard let name = value.attribute("name") else { continue }
                fields.append((name, (value["value"] ?? value).text))
            }
        }
    }

    /// A geometry; nil for elements that are none.
    private func shape(_ element: XmlElement, _ fields: inout [EntryCollector.Field]) throws -> Entry.Shape? {
        switch element.name {
        case "Point":
            guard let first = try positions(element).first else {
                throw EntryError("the point has no coordinates")
            }
            return .point(first)
        case "LineString", "LinearRing": return .line(try positions(element))
        case "Polygon":
            let holes = element.children.filter { $0.isNamed("innerBoundaryIs") }
                .flatMap { $0.children.filter { $0.isNamed("LinearRing") } }
            guard let outline = element["outerBoundaryIs"]?["LinearRing"] else {
                throw EntryError("the polygon has no outline")
            }
            return .area(try ([outline] + holes).map(positions))
        case "MultiGeometry", "MultiTrack":
            var parts: [Entry.Shape] = []
            for child in element.children {
                if let part = try shape(child, &fields) { parts.append(part) }
            }
            return .several(parts)
        case "Track":
            var track: [Entry.Position] = []
            for child in element.children where child.isNamed("coord") {
                var reader = TextReader(child.text)
                guard let longitude = reader.number(), let latitude = reader.number() else { continue }
                track.append(Entry.Position(longitude, latitude))
            }
            if let when = element["when"] { fields.append(("begin", when.text)) }
            return .line(track)
        default: return nil
        }
    }

    /// `15.44,47.07,350 15.45,47.08,351`, also with spaces after the commas.
    private func positions(_ element: XmlElement) throws -> [Entry.Position] {
        var reader = TextReader(element["coordinates"]?.text ?? "")
        var positions: [Entry.Position] = []
        while !reader.isAtEnd {
            guard let longitude = reader.number(), reader.take(","), let latitude = reader.number() else {
                throw EntryError(
                    "its coordinates are not “longitude,latitude” at “\(reader.next(20).tidyLine)”")
            }
            positions.append(Entry.Position(longitude, latitude))
            while reader.take(",") { _ = reader.number() }
        }
        return positions
    }
}
