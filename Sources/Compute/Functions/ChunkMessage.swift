public import Basics
import Foundation
public import Plans
import Projection
import Requests

/// The header of a chunk that is sent to a function, saved for `ab.chunk`, or served for a client's probe.
/// `_function_chunks.py` reads it, and then the planes that follow it.
public struct ChunkMessage: Encodable {
    private struct Variable: Encodable {
        let name, title: String
        let unit: String?
    }

    private struct Header: Encodable {
        let variables: [Variable]
        let times: [Int]
        let periods: [String]?
        let columns, rows: Int
        /// The position of the chunk, in the order of GDAL.
        let transform: [Double]
        let origin: [Double]
        let properties: [[String: JSONValue]]
        /// These properties exist in every chunk, whichever scenes it has.
        let propertyNames: [String]?
        let crs, wkt, unit: String
        let isGeographic: Bool
    }

    private let chunk: Header
    private let margin, size: Int
    private let isPadded: Bool?
    /// The function's own time axis, if it has one.
    private let times: [Double]?
    /// The chunk without its margin, in the chunk's pixels.
    private let inner: PixelWindow
    /// The variables that the function has to return. Without them, it is probed.
    private let outputs: [FunctionProbe.Output]?

    /// - Parameter piece: the chunk without its margin, which is all or some of `part.inner`.
    /// - Throws: `RasterError` if PROJ does not know the CRS.
    public init(
        _ piece: PixelWindow, of part: FunctionInput.Chunk, properties: [[String: JSONValue]],
        for function: PlannedFunction
    ) throws {
        let window = function.widened(piece).intersection(part.window)
        let grid = part.grid.part(window)
        let system = try CoordinateSystem(grid.crs)
        var variables: [Variable] = []
        for layer in function.inputs {
            guard layer.isTrueColour else {
                variables.append(Variable(name: layer.name, title: layer.title, unit: layer.unit))
                continue
            }
            for channel in layer.channels ?? ["red", "green", "blue"] {
                let isTaken = (function.inputs.map(\.name) + variables.map(\.name)).contains(channel)
                let name = isTaken ? "\(layer.name)_\(channel)" : channel
                variables.append(Variable(name: name, title: "\(layer.title), \(channel)", unit: nil))
            }
        }
        chunk = Header(
            variables: variables, times: function.steps.map { Int($0.start) },
            periods: function.periods == nil ? nil : function.steps.compactMap(\.period),
            columns: grid.columns, rows: grid.rows,
            transform: [grid.originX, grid.pixelWidth, 0, grid.originY, 0, -grid.pixelHeight],
            origin: part.origin, properties: properties, propertyNames: function.probe?.properties,
            crs: grid.crs.name, wkt: system.wkt, unit: system.metresPerUnit == 1 ? "metre" : "unknown",
            isGeographic: system.isGeographic)
        margin = function.margin
        outputs = function.probe?.outputs
        size = function.chunkSide
        isPadded = function.isPadded
        times = function.probe?.times
        inner = piece.offset(x: -window.x, y: -window.y)
    }

    /// The message with its length.
    public var bytes: [UInt8] { get throws { try Self.frame(self) } }

    static func frame(_ message: some Encodable) throws -> [UInt8] {
        let text = try JSONEncoder().encode(message)
        return withUnsafeBytes(of: UInt32(text.count).littleEndian) { Array($0) } + text
    }
}
