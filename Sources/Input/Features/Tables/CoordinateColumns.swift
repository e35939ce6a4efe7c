import Mosaic

/// The columns of a table that say where a feature is.
enum PlaceColumns: Equatable {
    /// The columns of a latitude or a longitude.
    struct Angle: Equatable {
        let degrees: Int
        /// Minutes and seconds, where they have columns of their own.
        let fractions: [Int]
        /// Its title says that positive numbers are south or west.
        let countsBackwards: Bool
    }

    case pair(latitude: Angle, longitude: Angle)
    /// Both in one, as `47.07, 15.44`.
    case together(Int, isLongitudeFirst: Bool)
    /// Well-known text, or a GeoJSON geometry.
    case geometry(Int)

    /// Finds them by their names in a header; nil when there are none.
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
        let geometry = first(Self.geometries)
        let owners = [latitude, longitude].map { $0.flatMap { titles[$0.degrees]?.owner } }
        if let geometry, owners != [[], []] || keys[geometry] == "wkt" {
            self = .geometry(geometry)
        } else if let latitude, let longitude, owners[0] == owners[1] {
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

    /// The columns that the user names; nil when the header lacks one.
    init?(_ names: [String], in header: [String]) {
        let found = names.compactMap { name in
            header.firstIndex(of: name) ?? header.firstIndex { $0.lowercased() == name.lowercased() }
        }
        guard found.count == names.count, let first = found.first, let last = found.last else { return nil }
        if let known = PlaceColumns(header.indices.map { found.contains($0) ? header[$0] : "" }),
            found.count == 1 || ColumnTitle.key(header[first]) != "y" && known.indices.count == 2
        {
            // Titles such as latitude count in any order. Surveyors call the easting Y.
            self = known
        } else {
            self = found.count == 1 ? .together(first, isLongitudeFirst: false) : Self(x: first, y: last)
        }
    }

    private init(x: Int, y: Int) {
        self = .pair(
            latitude: Angle(degrees: y, fractions: [], countsBackwards: false),
            longitude: Angle(degrees: x, fractions: [], countsBackwards: false))
    }

    /// A cell with well-known text, or with a GeoJSON geometry.
    static func shape(_ text: String) throws -> FeatureShape {
        text.hasPrefix("{") ? try FeatureShape(geoJSON: Json(Array(text.utf8))) : try WellKnownText.read(text)
    }

    private static let geometries = "wkt ewkt geom geometry thegeom wkbgeometry geo wktgeom geojson"

    /// Whether a column of this name has shapes.
    static func isGeometry(_ name: String) -> Bool {
        geometries.split(separator: " ").contains { $0 == ColumnTitle.key(name) }
    }

    /// The best of the plain titles, else the only one with other words.
    private static func angle(_ axis: AngleText.Axis, _ titles: [ColumnTitle?]) -> Angle? {
        let own = titles.enumerated().compactMap { place, title in
            title.flatMap { $0.axis == axis ? (place: place, title: $0) : nil }
        }
        let all = own.filter { $0.title.part == .degrees }
        let plain = all.filter(\.title.owner.isEmpty).min { $0.title.rank < $1.title.rank }
        guard let best = plain ?? (all.count == 1 ? all[0] : nil) else { return nil }
        // Elsewhere than behind the degrees, `lat_min` is a minimum.
        let fractions = zip(1..., [ColumnTitle.Part.minutes, .seconds]).prefix { step, part in
            own.contains { $0.place == best.place + step && $0.title.part == part }
        }
        let isRange = own.contains { $0.title.part == .other } && fractions.count == 1
        return Angle(
            degrees: best.place, fractions: isRange ? [] : fractions.map { best.place + $0.0 },
            countsBackwards: best.title.countsBackwards)
    }

    /// The columns themselves.
    var indices: [Int] {
        switch self {
        case .pair(let latitude, let longitude):
            [longitude, latitude].flatMap { [$0.degrees] + $0.fractions }
        case .together(let column, _), .geometry(let column): [column]
        }
    }
}
