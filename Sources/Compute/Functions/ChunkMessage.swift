import Basics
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
        let crs, wkt, unit: String
        let isGeographic: Bool
    }

    private let chunk: Header
    private let margin: Int
    /// The chunk without its margin, in the chunk's pixels.
    private let inner: PixelWindow
    /// The variables that the function has to return. Without them, it is probed.
    private let outputs: [FunctionProbe.Output]?

    /// - Throws: `RasterError` if PROJ does not know the CRS.
    public init(_ part: FunctionInput.Chunk, of function: PlannedFunction) throws {
        let grid = part.grid.part(part.window)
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
            crs: grid.crs.name, wkt: system.wkt, unit: system.metresPerUnit == 1 ? "metre" : "unknown",
            isGeographic: system.isGeographic)
        margin = function.margin
        outputs = function.probe?.outputs
        inner = part.inner.offset(x: -part.window.x, y: -part.window.y)
    }

    /// The message with its length.
    public var bytes: [UInt8] { get throws { try Self.frame(self) } }

    static func frame(_ message: some Encodable) throws -> [UInt8] {
        let text = try JSONEncoder().encode(message)
        return withUnsafeBytes(of: UInt32(text.count).littleEndian) { Array($0) } + text
    }
}
