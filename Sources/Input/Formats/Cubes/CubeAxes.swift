/// Identifies the x and y dimensions of a NetCDF or Zarr array by its coordinates (CF 1.11, chapters 4 and
/// 5).
struct CubeAxes {
    let x: Int
    let y: Int
    /// Whether the metadata identifies x and y. If not, the last two dimensions are assumed.
    let areNamed: Bool
    /// The coordinate variable of each dimension.
    let coordinates: [(any StoredArray)?]
    /// The auxiliary coordinate variables that the attribute `coordinates` lists.
    let auxiliary: [any StoredArray]
    private let header: ArrayHeader

    private static let eastings: Set = [
        "x", "lon", "long", "longitude", "rlon", "easting", "xdim", "xc", "projection_x_coordinate",
        "grid_longitude",
    ]
    private static let northings: Set = [
        "y", "lat", "latitude", "rlat", "northing", "ydim", "yc", "projection_y_coordinate", "grid_latitude",
    ]

    /// - Parameter header: must have at least two dimensions.
    init(_ header: ArrayHeader, in file: ArrayFile) throws {
        self.header = header
        let auxiliary = try header.attributes.names("coordinates").compactMap {
            try file.array($0, near: header)
        }
        let coordinates = try zip(header.dimensions, header.shape).map { name, size -> (any StoredArray)? in
            func fits(_ array: any StoredArray) -> Bool {
                array.header.dimensions == [name] && array.header.shape[0] >= size
            }
            // The time axis of a forecast holds its reference time or lead time, so `valid_time` is
            // preferred.
            if let valid = auxiliary.first(where: { $0.header.name == "valid_time" && fits($0) }) {
                return valid
            }
            if let coordinate = try file.array(name, near: header),
                coordinate.header.shape.first ?? -1 >= size,
                coordinate.header.shape.count == 1 || coordinate.header.sample == nil
            {
                return coordinate
            }
            let commonNames = ["lon", "lat", "longitude", "latitude", "time", "Longitude", "Latitude"]
            return try auxiliary.first(where: fits)
                ?? commonNames.compactMap { try file.array($0, near: header) }.first(where: fits)
        }
        func find(_ names: Set<String>, _ direction: String) -> Int? {
            coordinates.lastIndex { array in
                let attributes = array?.header.attributes ?? [:]
                return Self.isDegrees(attributes["units"], direction)
                    || [attributes["axis"], attributes["standard_name"]].contains {
                        names.contains($0?.lowercased() ?? "")
                    }
            }
                ?? coordinates.indices.last {
                    names.contains((coordinates[$0]?.header.name ?? header.dimensions[$0]).lowercased())
                }
        }
        self.auxiliary = auxiliary
        self.coordinates = coordinates
        if let x = find(Self.eastings, "e"), let y = find(Self.northings, "n"), x != y {
            self.x = x
            self.y = y
            areNamed = true
        } else {
            x = coordinates.count - 1
            y = coordinates.count - 2
            areNamed = false
        }
    }

    private static func isDegrees(_ units: String?, _ direction: String) -> Bool {
        let letters = (units ?? "").lowercased().filter(\.isLetter)
        return letters.hasPrefix("degrees" + direction) || letters.hasPrefix("degree" + direction)
    }

    /// Whether x and y are longitude and latitude, so that the file needs no CRS.
    var areGeographic: Bool {
        [(x, "e", "lon"), (y, "n", "lat")].allSatisfy { axis, direction, name in
            guard let coordinate = coordinates[axis]?.header else { return false }
            return Self.isDegrees(coordinate.attributes["units"], direction)
                || (coordinate.attributes["standard_name"] ?? coordinate.name).lowercased().hasPrefix(name)
        }
    }

    func variable(in file: ArrayFile) throws -> CubeVariable {
        func axis(_ name: String, _ count: Int, _ array: (any StoredArray)?) throws -> CubeVariable.Axis {
            let attributes = array?.header.attributes ?? [:]
            var axis = CubeVariable.Axis(
                name: name, units: attributes["units"], calendar: attributes["calendar"],
                values: Array((try array.map(file.values) ?? []).prefix(count)))
            axis.count = count
            if axis.isTime { axis.bounds = try array.flatMap(file.bounds) }
            if array?.header.sample == nil { axis.labels = try array?.texts() }
            return axis
        }
        var axes = try coordinates.indices.filter { $0 != x && $0 != y }.map {
            try axis(header.dimensions[$0], header.shape[$0], coordinates[$0])
        }
        let dates = auxiliary.filter {
            $0.header.shape.isEmpty && CubeVariable.Axis.isTime($0.header.attributes["units"])
        }
        if !axes.contains(where: \.isTime),
            let date = ["valid_time", "time", "t"].lazy.compactMap({ name in
                dates.first { $0.header.name == name }
            }).first
        {
            axes.append(try axis(date.header.name, 1, date))
        }
        return CubeVariable(name: header.name, axes: axes)
    }
}
