/// Reads GPX: waypoints, routes and tracks.
struct GpxReader {
    fileprivate var collector: EntryCollector

    static func read(_ document: XmlDocument, _ collector: EntryCollector) throws -> ReadEntries {
        var reader = GpxReader(collector: collector)
        // GPX has no shape of several parts; they share an id.
        reader.collector.joinsParts = true
        var counts: [String: Int] = [:]
        for element in document.root.children {
            guard let what = ["wpt": "waypoint", "rte": "route", "trk": "track"][element.name] else {
                continue
            }
            counts[what, default: 0] += 1
            try reader.read(element, at: "\(what) \(counts[what, default: 0])")
        }
        return try reader.collector.finished("it has no waypoints, routes or tracks")
    }

    private mutating func read(_ element: XmlElement, at place: String) throws {
        var (fields, isArea): ([EntryCollector.Field], Bool) = ([], false)
        for child in element.children {
            switch child.name {
            case "name", "desc", "cmt", "time": fields.append((child.name, child.text))
            case "link": fields.append(("link", child.attribute("href") ?? ""))
            case "extensions":
                for value in child.children {
                    if value.isNamed("kind") { isArea = value.text == "area" }
                    if ["id", "creator", "shared", "date"].contains(value.name) {
                        fields.append((value.name, value.text))
                    }
                }
            default: continue
            }
        }
        do {
            let shape: Entry.Shape
            if element.isNamed("wpt") {
                shape = .point(try Self.position(element))
            } else {
                let segments =
                    element.isNamed("trk") ? element.children.filter { $0.isNamed("trkseg") } : [element]
                let lines = try lines(segments, &fields)
                shape = isArea ? .area(lines) : .several(lines.map(Entry.Shape.line))
            }
            try collector.add(shape, fields, at: place)
        } catch let error as Misplaced { collector.passOver("\(place): \(error.reason)") }
    }

    private struct Misplaced: Error {
        var reason: String
    }

    private static func position(_ point: XmlElement) throws -> Entry.Position {
        guard let longitude = point.attribute("lon").flatMap(Double.init),
            let latitude = point.attribute("lat").flatMap(Double.init)
        else { throw Misplaced(reason: "a <\(point.name.prefix(20))> has no readable lat and lon") }
        return Entry.Position(longitude, latitude)
    }

    /// The points of each segment. Across the date line longitudes go on instead of jumping back.
    private mutating func lines(
        _ segments: [XmlElement], _ fields: inout [EntryCollector.Field]
    ) throws -> [[Entry.Position]] {
        var (lines, last): ([[Entry.Position]], Double?) = ([], nil)
        for segment in segments {
            var line: [Entry.Position] = []
            for point in segment.children where point.isNamed("trkpt") || point.isNamed("rtept") {
                var position = try Self.position(point)
                if let last {
                    let turns = ((last - position.longitude) / 360).rounded()
                    if abs(last - position.longitude) != 360 { position.longitude += turns * 360 }
                } else {
                    if let time = point["time"] { fields.append(("begin", time.text)) }
                    if point["ele"] != nil || point["time"] != nil {
                        collector.warn("Elevations and times of track points were left out.")
                    }
                }
                last = position.longitude
                line.append(position)
            }
            if !line.isEmpty { lines.append(line) }
        }
        return lines
    }
}
