public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// What a node asks another about what it knows, so that any node can answer for the whole cluster
/// (HttpApi.md). The answer's bytes follow a `BulkReply.follows`.
public enum PeerQuestion: Hashable, Sendable {
    /// What happened to a job after an event: the counter of the coordinator's term and the event's number.
    case events(JobID, term: UInt64, number: UInt64)
    /// The state of each task of a job.
    case tasks(JobID)
    /// A picture of a job's index (its place in the plan) as a web map's tile; nil: in the job's own colours,
    /// which a node of an older version always paints.
    case tile(JobID, index: Int, MapTileName, MapColours? = nil)
    /// How often the values of an index occur in a box. A node of an older version answers `node`.
    case values(JobID, index: Int, MapBox)
    /// A job's values at a place, in degrees (WGS 84).
    case point(JobID, longitude: Double, latitude: Double)
    /// The node itself: load, memory, work.
    case node
    /// Scenes or signatures that take credentials, as JSON. A node of an older version answers as for `node`.
    case service([UInt8])
    /// The scenes on its disks, unless their list still has this number; nil: the asker has no list. A node
    /// of an older version answers `node`.
    case scenes(after: UInt64?)
    /// How the copy of a job's outputs in object storage stands. A node of an older version answers `node`.
    case copy(JobID)
    /// Of what people added to the map, in words of its own. A node of an older version answers `node`.
    case entries([UInt8])
    /// What is remembered of a job; what the asker knows of it comes along as JSON, to be kept. A node of an
    /// older version answers `node`.
    case history(JobID, given: [UInt8])
    /// A part of the planning of a job, as JSON. A node of an older version answers `node`.
    case planning([UInt8])
    /// Whether a change is on its disk, as JSON. A node of an older version answers `node`.
    case stored([UInt8])
}

/// Which square of a web map (XYZ, EPSG:3857): row 0 is in the north.
public struct MapTileName: Hashable, Sendable {
    /// 0 to `deepest`.
    public let zoom: Int
    public let column: Int
    public let row: Int

    /// Zoom levels beyond this have no tiles: a pixel is below two centimetres there.
    public static let deepest = 24

    /// Nil when there is no such tile.
    public init?(zoom: Int, column: Int, row: Int) {
        guard (0...Self.deepest).contains(zoom), (0..<1 << zoom).contains(column),
            (0..<1 << zoom).contains(row)
        else { return nil }
        (self.zoom, self.column, self.row) = (zoom, column, row)
    }
}

/// The colours of a map's tiles.
public struct MapColours: Hashable, Sendable {
    /// The value of the first colour; below `high`.
    public let low: Double
    /// The value of the last colour.
    public let high: Double
    /// As requests name it.
    public let colormap: String

    /// Nil when no colours can be spread over the values.
    public init?(low: Double, high: Double, colormap: String) {
        guard low.isFinite, high.isFinite, (Float(high) - Float(low)).isNormal, low < high else { return nil }
        (self.low, self.high, self.colormap) = (low, high, colormap)
    }
}

/// A box on a map in degrees (WGS 84). `east` is greater than `west`, also where it crosses 180°.
public struct MapBox: Hashable, Sendable {
    public let west: Double
    public let south: Double
    public let east: Double
    public let north: Double

    /// Nil when it lies beside the globe, or encloses nothing.
    public init?(west: Double, south: Double, east: Double, north: Double) {
        guard west >= -540, west < east, east <= 540, south >= -90, south < north, north <= 90 else {
            return nil
        }
        (self.west, self.south, self.east, self.north) = (west, south, east, north)
    }
}

extension PeerQuestion {
    /// The message.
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
            case .scenes(let number):
                proto.node = true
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
        switch try Field.known(proto.about, "question") {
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
        case .node where proto.scenes != 0: self = .scenes(after: proto.scenes > 1 ? proto.scenes : nil)
        case .node where !proto.entries.isEmpty: self = .entries(Array(proto.entries))
        case .node where !proto.history.isEmpty:
            self = .history(
                try Field.job(proto.history.prefix(16), "history"), given: Array(proto.history.dropFirst(16)))
        case .node where proto.hasValues:
            let (values, index) = (proto.values, Int(proto.values.index))
            guard
                let box = MapBox(
                    west: values.west, south: values.south, east: values.east, north: values.north)
            else { throw .refused("values", "their box is not on the globe") }
            self = .values(try Field.job(values.job, "values.job"), index: index, box)
        case .node: self = proto.service.isEmpty ? .node : .service(Array(proto.service))
        }
    }
}

extension MapColours {
    fileprivate var proto: ProtoMapColours {
        .with { ($0.low, $0.high, $0.colormap) = (low, high, colormap) }
    }

    fileprivate init(_ proto: ProtoMapColours) throws(WireError) {
        guard let colours = MapColours(low: proto.low, high: proto.high, colormap: proto.colormap) else {
            throw .refused("colours", "their range is empty")
        }
        self = colours
    }
}
