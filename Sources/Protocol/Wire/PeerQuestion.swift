public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// A query from one node to another, which lets any node serve the HTTP API for the whole cluster
/// (HttpApi.md). The answer's bytes follow a `BulkReply.follows`.
public enum PeerQuestion: Hashable, Sendable {
    /// A job's events after the one with this coordinator term and event number.
    case events(JobID, term: UInt64, number: UInt64)
    /// The state of each task of a job.
    case tasks(JobID)
    /// A web map tile of the job's output at `index` in the plan. Without colours, it has the job's colours.
    case tile(JobID, index: Int, MapTileName, MapColours? = nil)
    /// The histogram of an output's values within a bounding box.
    case values(JobID, index: Int, MapBox)
    /// A job's values at a point, in degrees (WGS 84).
    case point(JobID, longitude: Double, latitude: Double)
    /// The node's load, memory and current work.
    case node
    /// A scene search or URL signing that needs the node's credentials, as JSON.
    case service([UInt8])
    /// The scenes on the node's disks, unless their list still has this version. Nil always gets the list.
    case scenes(after: UInt64?)
    /// The state of the copy of a job's outputs in object storage.
    case copy(JobID)
    /// A query about the entries that users added to the map, in the data share's format.
    case entries([UInt8])
    /// A job's history. `given` is the sender's part of it as JSON, which the receiver stores.
    case history(JobID, given: [UInt8])
    /// A part of the planning of a job, as JSON.
    case planning([UInt8])
    /// Whether a change, given as JSON, is on the node's disk.
    case stored([UInt8])
    /// A question about users' functions, as JSON.
    case function([UInt8])
    /// Continues the hash of an output file over ranges of task results, as JSON.
    case hashStep([UInt8])
}

/// The coordinates of a web map tile (XYZ, EPSG:3857). Row 0 is in the north.
public struct MapTileName: Hashable, Sendable {
    /// The zoom level, from 0 to 24.
    public let zoom: Int
    public let column: Int
    public let row: Int

    /// Zoom levels beyond this have no tiles: a pixel is below two centimetres there.
    public static let maxZoom = 24

    /// Nil when there is no such tile.
    public init?(zoom: Int, column: Int, row: Int) {
        guard (0...Self.maxZoom).contains(zoom), (0..<1 << zoom).contains(column),
            (0..<1 << zoom).contains(row)
        else { return nil }
        self.zoom = zoom
        self.column = column
        self.row = row
    }
}

/// The colours of a map's tiles.
public struct MapColours: Hashable, Sendable {
    /// The value of the first colour; below `high`.
    public let low: Double
    /// The value of the last colour.
    public let high: Double
    /// The colormap's name, as in requests.
    public let colormap: String

    /// Returns nil if the range is empty or not finite.
    public init?(low: Double, high: Double, colormap: String) {
        guard low.isFinite, high.isFinite, (Float(high) - Float(low)).isNormal, low < high else { return nil }
        self.low = low
        self.high = high
        self.colormap = colormap
    }
}

/// A bounding box in degrees (WGS 84). `east` is greater than `west`, even if the box crosses 180°.
public struct MapBox: Hashable, Sendable {
    public let west: Double
    public let south: Double
    public let east: Double
    public let north: Double

    /// Returns nil if the bounding box is empty or out of range.
    public init?(west: Double, south: Double, east: Double, north: Double) {
        guard west >= -540, west < east, east <= 540, south >= -90, south < north, north <= 90 else {
            return nil
        }
        self.west = west
        self.south = south
        self.east = east
        self.north = north
    }
}

extension PeerQuestion {
    /// The query as a Protocol Buffers message. Most queries also set `node`, which a release that does not
    /// know them answers instead.
    var proto: ProtoPeerQuestion {
        .with { proto in
            switch self {
            case .events(let job, let term, let number):
                proto.events = .with {
                    $0.job = Data(job)
                    $0.term = term
                    $0.number = number
                }
            case .tasks(let job): proto.tasks = Data(job)
            case .tile(let job, let index, let tile, let colours):
                proto.tile = .with {
                    if let colours { $0.colours = colours.proto }
                    $0.job = Data(job)
                    $0.index = UInt32(clamping: index)
                    $0.zoom = UInt32(tile.zoom)
                    $0.column = UInt32(tile.column)
                    $0.row = UInt32(tile.row)
                }
            case .point(let job, let longitude, let latitude):
                proto.point = .with {
                    $0.job = Data(job)
                    $0.longitude = longitude
                    $0.latitude = latitude
                }
            case .node: proto.node = true
            case .service(let question):
                proto.node = true
                proto.service = Data(question)
            case .planning(let question):
                proto.node = true
                proto.planning = Data(question)
            case .stored(let change):
                proto.node = true
                proto.stored = Data(change)
            case .function(let question):
                proto.node = true
                proto.function = Data(question)
            case .hashStep(let step):
                proto.node = true
                proto.hashStep = Data(step)
            case .scenes(let number):
                proto.node = true
                // On the wire, 0 means another query, and 1 means that no version is known.
                proto.scenes = max(1, number ?? 1)
            case .copy(let job):
                proto.node = true
                proto.copy = Data(job)
            case .entries(let question):
                proto.node = true
                proto.entries = Data(question)
            case .history(let job, let given):
                proto.node = true
                proto.history = Data(job) + Data(given)
            case .values(let job, let index, let box):
                proto.node = true
                proto.values = .with {
                    $0.job = Data(job)
                    $0.index = UInt32(clamping: index)
                    ($0.west, $0.south, $0.east, $0.north) = (box.west, box.south, box.east, box.north)
                }
            }
        }
    }

    /// Reads the message.
    init(_ proto: ProtoPeerQuestion) throws(WireError) {
        switch try Field.requiredCase(proto.about, "question") {
        case .events(let events):
            self = .events(
                try Field.job(events.job, "events.job"), term: events.term, number: events.number)
        case .tasks(let job): self = .tasks(try Field.job(job, "tasks"))
        case .tile(let tile):
            let name = MapTileName(zoom: Int(tile.zoom), column: Int(tile.column), row: Int(tile.row))
            guard let name else { throw .refused("tile", "no map has it") }
            self = .tile(
                try Field.job(tile.job, "tile.job"), index: Int(tile.index), name,
                tile.hasColours ? try MapColours(tile.colours) : nil)
        case .point(let point):
            guard abs(point.longitude) <= 360, abs(point.latitude) <= 90 else {
                throw .refused("point", "it is not on the globe")
            }
            self = .point(
                try Field.job(point.job, "point.job"), longitude: point.longitude, latitude: point.latitude)
        case .node where !proto.copy.isEmpty: self = .copy(try Field.job(proto.copy, "copy"))
        case .node where !proto.planning.isEmpty: self = .planning(Array(proto.planning))
        case .node where !proto.stored.isEmpty: self = .stored(Array(proto.stored))
        case .node where !proto.function.isEmpty: self = .function(Array(proto.function))
        case .node where !proto.hashStep.isEmpty: self = .hashStep(Array(proto.hashStep))
        case .node where proto.scenes != 0: self = .scenes(after: proto.scenes > 1 ? proto.scenes : nil)
        case .node where !proto.entries.isEmpty: self = .entries(Array(proto.entries))
        case .node where !proto.history.isEmpty:
            self = .history(
                try Field.job(proto.history.prefix(16), "history"), given: Array(proto.history.dropFirst(16)))
        case .node where proto.hasValues:
            let values = proto.values
            let index = Int(proto.values.index)
            guard
                let box = MapBox(
                    west: values.west, south: values.south, east: values.east, north: values.north)
            else { throw .refused("values", "their bounding box is out of range") }
            self = .values(try Field.job(values.job, "values.job"), index: index, box)
        case .node: self = proto.service.isEmpty ? .node : .service(Array(proto.service))
        }
    }
}

extension MapColours {
    fileprivate var proto: ProtoMapColours {
        .with {
            $0.low = low
            $0.high = high
            $0.colormap = colormap
        }
    }

    fileprivate init(_ proto: ProtoMapColours) throws(WireError) {
        guard let colours = MapColours(low: proto.low, high: proto.high, colormap: proto.colormap) else {
            throw .refused("colours", "their range is empty")
        }
        self = colours
    }
}
