import Basics
import Hummingbird
import NodeRuntime
import NodeState
import Requests
import Wire

// Parses the colour parameters of map tiles, and serves the histogram of the values on a map.

extension WebServer {
    /// Parses `range=LO,HI` and `colormap=NAME`. Returns nil, meaning the job's colours, if both are absent
    /// or the layer is true colour.
    func colours(_ request: Request, index: Int, _ job: JobView) async throws -> MapColours? {
        let parameters = request.uri.queryParameters
        let range = parameters["range"].map(String.init)
        let colormap = parameters["colormap"].map(String.init)
        guard range != nil || colormap != nil,
            let grid = try await withGatewayErrors({ try await node.plans.grid(of: job) }),
            grid.layers.indices.contains(index), !grid.layers[index].isTrueColour
        else { return nil }
        let layer = grid.layers[index]
        if let colormap, Colormap(rawValue: colormap) == nil {
            let known = Colormap.allCases.map(\.rawValue).joined(separator: ", ")
            throw Problem(.badRequest, "unknown colour map \(colormap.prefix(40)); use one of \(known)")
        }
        let values = range.map { Self.numbers($0, 2) } ?? [layer.range.low, layer.range.high]
        let name = colormap ?? layer.colormap.rawValue
        guard let values, let colours = MapColours(low: values[0], high: values[1], colormap: name) else {
            throw Problem(
                .badRequest, "invalid range \((range ?? "").prefix(60)); use LO,HI with LO below HI: 0.2,0.8")
        }
        return colours
    }

    func histogram(_ request: Request, _ context: some RequestContext) async throws -> Response {
        let job = try await job(context)
        let parameters = request.uri.queryParameters
        let index = try await findLayer(of: parameters["index"].map(String.init), job)
        let box: MapBox?
        if let text = parameters["bbox"].map(String.init) {
            let sides = Self.numbers(text, 4)
            box = sides.flatMap { sides in
                let east = sides[2] < sides[0] ? sides[2] + 360 : sides[2]
                return MapBox(west: sides[0], south: sides[1], east: east, north: sides[3])
            }
            guard box != nil else {
                throw Problem(.badRequest, "invalid bbox \(text.prefix(80)); use west,south,east,north")
            }
        } else {
            box = try await withGatewayErrors({ try await node.plans.grid(of: job) })?.area.flatMap { area in
                MapBox(west: area.west, south: area.south, east: area.unwrappedEast, north: area.north)
            }
        }
        guard let box,
            let found = try await withGatewayErrors({
                try await node.pixels.histogram(in: box, index: index, of: job)
            }
            )
        else { throw Self.noPixelsError(job) }
        return try Self.json(found)
    }

    /// Parses exactly `count` comma-separated numbers, or returns nil.
    static func numbers(_ text: String, _ count: Int) -> [Double]? {
        let parts = text.split(separator: ",", omittingEmptySubsequences: false).map { Double($0) }
        let numbers = parts.compactMap { $0 }.filter(\.isFinite)
        return parts.count == count && numbers.count == count ? numbers : nil
    }
}
