public import Features

/// Classifies, measures and validates the geometry of map entries.
extension Entry {
    /// The type of an entry, as shown to users.
    public enum Kind: String, CaseIterable, Sendable {
        case point, line, area, overlay
    }

    /// The entry's type. A multipart shape counts as its part of the highest dimension.
    public var kind: Kind { overlay == nil ? shape.kind : .overlay }

    /// A bounding box in degrees.
    public struct Bounds: Hashable, Sendable {
        public var west: Double
        public var south: Double
        public var east: Double
        public var north: Double

        /// The four values in GeoJSON's order.
        public var numbers: [Double] { [west, south, east, north] }
    }
}

extension Entry.Shape {
    var kind: Entry.Kind {
        switch self {
        case .point: .point
        case .line: .line
        case .area: .area
        case .several(let parts):
            [.area, .line].first { kind in parts.contains { $0.kind == kind } } ?? .point
        }
    }

    /// The bounding box. Across the antimeridian it extends beyond 180° or -180°.
    public var bounds: Entry.Bounds {
        var bounds = Entry.Bounds(west: .infinity, south: .infinity, east: -.infinity, north: -.infinity)
        visit { position in
            bounds.west = min(bounds.west, position.longitude)
            bounds.east = max(bounds.east, position.longitude)
            bounds.south = min(bounds.south, position.latitude)
            bounds.north = max(bounds.north, position.latitude)
        }
        return bounds
    }

    private func visit(_ body: (Entry.Position) throws -> Void) rethrows {
        switch self {
        case .point(let position): try body(position)
        case .line(let positions): try positions.forEach(body)
        case .area(let rings): for ring in rings { try ring.forEach(body) }
        case .several(let parts): for part in parts { try part.visit(body) }
        }
    }

    /// Validates and normalises the shape: closes rings, unwraps single parts and wraps longitudes.
    ///
    /// - Throws: `EntryError` with only the reason. The caller adds the position in the file.
    func checked() throws -> Entry.Shape {
        try visit { position in
            let (longitude, latitude) = (position.longitude, position.latitude)
            guard longitude.isFinite, latitude.isFinite else {
                throw EntryError("a coordinate is not a number")
            }
            guard abs(latitude) <= 90 else {
                let isSwapped = abs(latitude) <= 180 && abs(longitude) <= 90
                throw EntryError(
                    "latitude \(latitude.decimalText) is outside -90…90; "
                        + (isSwapped ? "are latitude and longitude swapped?" : Self.degreesRemedy))
            }
            guard abs(longitude) <= 360 else {
                throw EntryError(
                    "longitude \(longitude.decimalText) is outside -180…180; " + Self.degreesRemedy)
            }
        }
        return try closed().withWrappedLongitudes()
    }

    static let degreesRemedy = "save the coordinates in degrees (WGS 84, EPSG:4326)"

    private func closed() throws -> Entry.Shape {
        switch self {
        case .point: return self
        case .line(let positions):
            guard let first = positions.first else { throw EntryError("a line has no points") }
            return positions.allSatisfy { $0 == first } ? .point(first) : self
        case .area(let rings):
            guard !rings.isEmpty else { throw EntryError("an area has no outline") }
            return .area(
                try rings.map { ring in
                    guard Set(ring.prefix(8)).count > 2 || Set(ring).count > 2 else {
                        throw EntryError("the outline of an area has fewer than 3 vertices")
                    }
                    return ring.first == ring.last ? ring : ring + [ring[0]]
                })
        case .several(let parts):
            let closed = try parts.flatMap { part -> [Entry.Shape] in
                let closed = try part.closed()
                return if case .several(let inner) = closed { inner } else { [closed] }
            }
            guard let first = closed.first else { throw EntryError("a geometry is empty") }
            return closed.count == 1 ? first : .several(closed)
        }
    }

    /// Shifts the shape by multiples of 360° towards longitude 0. Maps that wrap around the globe, and files
    /// that count from 0° to 360°, give longitudes beyond 180°.
    private func withWrappedLongitudes() -> Entry.Shape {
        let bounds = bounds
        guard bounds.west < -180 || bounds.east > 180 else { return self }
        let turns = ((bounds.west + bounds.east) / 720).rounded(.toNearestOrAwayFromZero)
        let isCentreInRange = abs(bounds.west + bounds.east) <= 360
        return isCentreInRange || turns == 0 ? self : shifted(by: -360 * turns)
    }

    private func shifted(by degrees: Double) -> Entry.Shape {
        func moved(_ position: Entry.Position) -> Entry.Position {
            Entry.Position(position.longitude + degrees, position.latitude)
        }
        return switch self {
        case .point(let position): .point(moved(position))
        case .line(let positions): .line(positions.map(moved))
        case .area(let rings): .area(rings.map { $0.map(moved) })
        case .several(let parts): .several(parts.map { $0.shifted(by: degrees) })
        }
    }
}
