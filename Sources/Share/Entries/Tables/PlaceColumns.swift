/// The columns of a table that say where an entry is.
enum PlaceColumns: Equatable {
    case pair(latitude: Int, longitude: Int)
    /// Both in one, as `47.07, 15.44`.
    case together(Int, isLongitudeFirst: Bool)
    /// Well-known text, or a GeoJSON geometry.
    case geometry(Int)

    /// Finds them by their names in a header; nil when there are none.
    init?(_ header: [String]) {
        let keys = header.map(Self.key)
        func first(_ words: String) -> Int? {
            for word in words.split(separator: " ") {
                if let found = keys.firstIndex(of: String(word)) { return found }
            }
            return nil
        }
        let latitude = first("latitude lat latitud breitengrad geographischebreite breite y")
        let longitude = first(
            "longitude lon lng long longitud laengengrad längengrad geographischelänge länge x")
        let geometry = first(Self.geometries)
        if let geometry, latitude == nil || longitude == nil || keys[geometry] == "wkt" {
            self = .geometry(geometry)
        } else if let latitude, let longitude {
            self = .pair(latitude: latitude, longitude: longitude)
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

    private static let geometries = "wkt ewkt geom geometry thegeom wkbgeometry geo"

    /// Whether a column of this name has shapes.
    static func isGeometry(_ name: String) -> Bool {
        geometries.split(separator: " ").contains { $0 == key(name) }
    }

    /// `GPS Latitude (°)`, `decimalLatitude`, `POINT_Y` and `lat_wgs84` are all the latitude.
    private static func key(_ word: String) -> String {
        var key = FieldWords.key(word)
        for start in ["gps", "decimal", "point"] where key.count > start.count && key.hasPrefix(start) {
            key.removeFirst(start.count)
            break
        }
        for end in ["wgs84", "degrees", "deg", "dd", "coordinate", "coord"]
        where key.count > end.count && key.hasSuffix(end) {
            key.removeLast(end.count)
            break
        }
        return key.isEmpty ? FieldWords.key(word) : key
    }

    /// The columns themselves.
    var indices: [Int] {
        switch self {
        case .pair(let latitude, let longitude): [latitude, longitude]
        case .together(let column, _), .geometry(let column): [column]
        }
    }
}
