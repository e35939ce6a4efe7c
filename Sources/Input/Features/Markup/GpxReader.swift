/// Reads GPX: waypoints, routes and tracks.
struct GpxReader {
    private var warnings: Set<String> = []

    static func read(_ document: XmlDocument, limit: Int) throws -> FeatureFile {
        var reader = GpxReader()
        var layer = FeatureLayer()
        layer.isTable = false
        var counts: [String: Int] = [:]
        for element in document.root.children where layer.features.count <= limit {
            guard let what = ["wpt": "waypoint", "rte": "route", "trk": "track"][element.name] else {
                continue
            }
            counts[what, default: 0] += 1
            layer.features.append(reader.read(element, at: "\(what) \(counts[what, default: 0])"))
        }
        return try FeatureFile(
            .gpx, [layer], warnings: reader.warnings.sorted(), else: "it has no waypoints, routes or tracks")
    }

    private mutating func read(_ element: XmlElement, at position: String) -> Feature {
        var (fields, isArea): ([Feature.Attribute], Bool) = ([], false)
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
        let shape = Result { () -> FeatureShape in
            if element.isNamed("wpt") { return .point(try Self.position(element)) }
            let segments =
                element.isNamed("trk") ? element.children.filter { $0.isNamed("trkseg") } : [element]
            let lines = try lines(segments, &fields)
            return isArea ? .area(lines) : .several(lines.map(FeatureShape.line))
        }
        return Feature(at: position, fields) { try shape.get() }
    }

    private static func position(_ point: XmlElement) throws -> Position {
        guard let longitude = point.attribute("lon").flatMap(Double.init),
            let latitude = point.attribute("lat").flatMap(Double.init)
        else { throw FeatureError("a <\(point.name.prefix(20))> has no readable lat and lon") }
        return Position(longitude, latitude)
    }

    /// Returns the points of each segment. Longitudes stay continuous across the antimeridian.
    private mutating func lines(
        _ segments: [XmlElement], _ fields: inout [Feature.Attribute]
    ) throws -> [[Position]] {
        var (lines, last): ([[Position]], Double?) = ([], nil)
        for segment in segments {
            var line: [Position] = []
            for point in segment.children where point.isNamed("trkpt") || point.isNamed("rtept") {
                var position = try Self.position(point)
                if let last {
                    let turns = ((last - position.longitude) / 360).rounded()
                    if abs(last - position.longitude) != 360 { position.longitude += turns * 360 }
                } else {
                    if let time = point["time"] { fields.append(("begin", time.text)) }
                    if point["ele"] != nil || point["time"] != nil {
                        warnings.insert("Elevations and times of track points were left out.")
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
