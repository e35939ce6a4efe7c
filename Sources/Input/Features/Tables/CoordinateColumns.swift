import Basics

/// Identifies the columns of a table that hold a feature's coordinates or geometry.
enum CoordinateColumns: Equatable {
    /// The columns of a latitude or a longitude.
    struct Angle: Equatable {
        let degrees: Int
        /// The indices of the columns with minutes and seconds, if the table has any.
        let fractions: [Int]
        /// Whether the column's title says that positive numbers are south or west.
        let isNegated: Bool
    }

    case pair(latitude: Angle, longitude: Angle)
    /// One column holds both coordinates, as in `47.07, 15.44`.
    case together(Int, isLongitudeFirst: Bool)
    /// Well-known text, or a GeoJSON geometry.
    case geometry(Int)

    /// Finds the columns by their names in a header. Returns nil if there are none.
    init?(_ header: [String]) {
        let keys = header.map(ColumnTitle.key)
        func first(_ words: String) -> Int? {
            for word in words.split(separator: " ") {
                if let found = keys.firstIndex(of: String(word)) { return found }
            }
            return nil
        }
        let titles = header.map(ColumnTitle.init)
        let (latitude, longitude) = (Self.angle(.latitude, titles), Self.angle(.longitude, titles))
        let geometry = first(Self.geometryTitles)
        // A qualifier is an extra word in a title, such as `start` in `start_lat`.
        let qualifierLists = [latitude, longitude].map { $0.flatMap { titles[$0.degrees]?.qualifiers } }
        if let geometry, qualifierLists != [[], []] || keys[geometry] == "wkt" {
            self = .geometry(geometry)
        } else if let latitude, let longitude, qualifierLists[0] == qualifierLists[1] {
            self = .pair(latitude: latitude, longitude: longitude)
        } else if let x = first("easting rechtswert utmx utme xutm"),
            let y = first("northing hochwert utmy utmn yutm")
        {
            self = Self(x: x, y: y)
        } else if let both = first("lonlat lnglat longlat longitudelatitude xy") {
            self = .together(both, isLongitudeFirst: true)
        } else if let both = first(
            "latlon latlng latlong latitudelongitude coordinates coordinate coords coord koordinaten "
                + "koordinate gps geopoint location position")
        {
            self = .together(both, isLongitudeFirst: false)
        } else {
            return nil
        }
    }

    /// Finds the columns that the user has named. Returns nil if the header lacks one of them.
    init?(_ names: [String], in header: [String]) {
        let found = names.compactMap { name in
            header.firstIndex(of: name) ?? header.firstIndex { $0.lowercased() == name.lowercased() }
        }
        guard found.count == names.count, let first = found.first, let last = found.last else { return nil }
        if let known = CoordinateColumns(header.indices.map { found.contains($0) ? header[$0] : "" }),
            found.count == 1 || ColumnTitle.key(header[first]) != "y" && known.indices.count == 2
        {
            // Recognised titles such as `latitude` may be given in any order. A leading `Y` is an exception,
            // because surveyors use it for the easting.
            self = known
        } else {
            self = found.count == 1 ? .together(first, isLongitudeFirst: false) : Self(x: first, y: last)
        }
    }

    private init(x: Int, y: Int) {
        self = .pair(
            latitude: Angle(degrees: y, fractions: [], isNegated: false),
            longitude: Angle(degrees: x, fractions: [], isNegated: false))
    }

    /// Parses a cell with well-known text or a GeoJSON geometry.
    static func shape(_ text: String) throws -> FeatureShape {
        text.hasPrefix("{") ? try FeatureShape(geoJSON: Json(Array(text.utf8))) : try WellKnownText.read(text)
    }

    private static let geometryTitles = "wkt ewkt geom geometry thegeom wkbgeometry geo wktgeom geojson"

    /// Whether a column of this name has shapes.
    static func isGeometry(_ name: String) -> Bool {
        geometryTitles.split(separator: " ").contains { $0 == ColumnTitle.key(name) }
    }

    /// Chooses the best-ranked column without qualifiers, or else the only qualified one.
    private static func angle(_ axis: AngleText.Axis, _ titles: [ColumnTitle?]) -> Angle? {
        let axisColumns = titles.enumerated().compactMap { column, title in
            title.flatMap { $0.axis == axis ? (column: column, title: $0) : nil }
        }
        let degreeColumns = axisColumns.filter { $0.title.part == .degrees }
        let plain = degreeColumns.filter(\.title.qualifiers.isEmpty).min { $0.title.rank < $1.title.rank }
        guard let best = plain ?? (degreeColumns.count == 1 ? degreeColumns[0] : nil) else { return nil }
        // `lat_min` means minutes only directly after the degrees. Elsewhere it is a minimum.
        let fractions = zip(1..., [ColumnTitle.Part.minutes, .seconds]).prefix { step, part in
            axisColumns.contains { $0.column == best.column + step && $0.title.part == part }
        }
        let isRange = axisColumns.contains { $0.title.part == .other } && fractions.count == 1
        return Angle(
            degrees: best.column, fractions: isRange ? [] : fractions.map { best.column + $0.0 },
            isNegated: best.title.isNegated)
    }

    var indices: [Int] {
        switch self {
        case .pair(let latitude, let longitude):
            [longitude, latitude].flatMap { [$0.degrees] + $0.fractions }
        case .together(let column, _), .geometry(let column): [column]
        }
    }
}
