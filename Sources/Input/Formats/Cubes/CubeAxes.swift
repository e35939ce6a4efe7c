import Mosaic

/// A variable of NetCDF or Zarr as a raster: it has a band for each step of its axes beside those of the map.
public struct CubeVariable: Hashable, Sendable {
    /// A dimension beside the two of the map, or the single date of a variable without one for time.
    public struct Axis: Hashable, Sendable {
        public var name: String
        public var count: Int
        /// As the CF conventions write them: `days since 1990-01-01`, `noleap`.
        public var units: String?
        public var calendar: String?
        /// Empty where the file has no numbers for it.
        public var values: [Double]
        /// The beginning and the end of each step.
        public var bounds: [Double]?
        public var labels: [String]?

        public init(name: String, units: String? = nil, calendar: String? = nil, values: [Double]) {
            (self.name, self.units, self.calendar) = (name, units, calendar)
            (self.values, count) = (values, values.count)
        }

        /// Whether it counts dates.
        public var isTime: Bool { Self.isTime(units) }

        static func isTime(_ units: String?) -> Bool {
            units.map { $0.lowercased().contains(" since ") || $0.contains(" as %Y") } ?? false
        }
    }

    public let name: String
    /// The last changes fastest from band to band.
    public let axes: [Axis]
    /// What its reader should know of its place.
    public var warnings: [String] = []

    /// The number of the band at a step of each axis, from 1.
    public func number(at steps: [Int]) -> Int { 1 + zip(steps, axes).reduce(0) { $0 * $1.1.count + $1.0 } }
}

/// Which dimensions of an array are those of the map, by their coordinates (CF 1.11, chapters 4 and 5).
struct CubeAxes {
    let x: Int
    let y: Int
    /// false: nothing says it, and they are the last two.
    let areNamed: Bool
    /// For each dimension.
    let coordinates: [(any StoredArray)?]
    /// What the attribute `coordinates` names.
    let auxiliary: [any StoredArray]
    private let header: ArrayHeader

    private static let eastings: Set = [
        "x", "lon", "long", "longitude", "rlon", "easting", "xdim", "xc", "projection_x_coordinate",
        "grid_longitude",
    ]
    private static let northings: Set = [
        "y", "lat", "latitude", "rlat", "northing", "ydim", "yc", "projection_y_coordinate", "grid_latitude",
    ]

    /// - Parameter header: with two dimensions at least.
    init(_ header: ArrayHeader, in file: ArrayFile) throws {
        self.header = header
        let auxiliary = try header.attributes.words("coordinates").compactMap {
            try file.array($0, near: header)
        }
        let coordinates = try zip(header.dimensions, header.shape).map { name, size -> (any StoredArray)? in
            func fits(_ array: any StoredArray) -> Bool {
                array.header.dimensions == [name] && array.header.shape == [size]
            }
            // A forecast's own axis has the time at which it was made, or since then.
            if let valid = auxiliary.first(where: { $0.header.name == "valid_time" && fits($0) }) {
                return valid
            }
            if let own = try file.array(name, near: header), own.header.shape.first ?? -1 >= size,
                own.header.shape.count == 1 || own.header.sample == nil
            {
                return own
            }
            let usual = ["lon", "lat", "longitude", "latitude", "time", "Longitude", "Latitude"]
            return try auxiliary.first(where: fits)
                ?? usual.compactMap { try file.array($0, near: header) }.first(where: fits)
        }
        func find(_ names: Set<String>, _ side: String) -> Int? {
            coordinates.lastIndex { array in
                let said = array?.header.attributes ?? [:]
                return Self.isDegrees(said["units"], side)
                    || [said["axis"], said["standard_name"]].contains {
                        names.contains($0?.lowercased() ?? "")
                    }
            }
                ?? coordinates.indices.last {
                    names.contains((coordinates[$0]?.header.name ?? header.dimensions[$0]).lowercased())
                }
        }
        (self.auxiliary, self.coordinates) = (auxiliary, coordinates)
        if let x = find(Self.eastings, "e"), let y = find(Self.northings, "n"), x != y {
            (self.x, self.y, areNamed) = (x, y, true)
        } else {
            (x, y, areNamed) = (coordinates.count - 1, coordinates.count - 2, false)
        }
    }

    private static func isDegrees(_ units: String?, _ side: String) -> Bool {
        let letters = (units ?? "").lowercased().filter(\.isLetter)
        return letters.hasPrefix("degrees" + side) || letters.hasPrefix("degree" + side)
    }

    /// Whether they are longitude and latitude, which need no coordinate system.
    var areGeographic: Bool {
        [(x, "e", "lon"), (y, "n", "lat")].allSatisfy { axis, side, name in
            guard let own = coordinates[axis]?.header else { return false }
            return Self.isDegrees(own.attributes["units"], side)
                || (own.attributes["standard_name"] ?? own.name).lowercased().hasPrefix(name)
        }
    }

    func variable(in file: ArrayFile) throws -> CubeVariable {
        func axis(_ name: String, _ count: Int, _ array: (any StoredArray)?) throws -> CubeVariable.Axis {
            let said = array?.header.attributes ?? [:]
            var axis = CubeVariable.Axis(
                name: name, units: said["units"], calendar: said["calendar"],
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
