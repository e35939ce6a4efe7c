import Basics
import Files
import Requests

/// Reads NetCDF 3 in any of its three variants: a header followed by big-endian samples.
///
/// The NetCDF library cannot read remote files, and silently returns zeros for a truncated one.
struct ClassicNetCDF: ArrayStore {
    private var arrays: [ClassicArray] = []
    private let globalAttributes: Attributes

    init(_ access: SourceAccess, size: Int) throws {
        var reader = HeaderReader(access: access, size: size)
        let format = try reader.take(4).last
        reader.width = format == 5 ? 8 : 4
        let recordCount = try reader.count()
        let dimensions = try reader.list { (name: try $0.name(), size: try $0.count()) }
        globalAttributes = try reader.attributes()
        let variables = try reader.list { reader in
            let name = try reader.name()
            let axes = try (0..<reader.count(upTo: 32)).map { _ in
                dimensions[try reader.count(upTo: dimensions.count - 1)]
            }
            let shape = axes.map { $0.size == 0 ? recordCount : $0.size }
            var header = ArrayHeader(
                path: name, dimensions: axes.map(\.name), shape: shape,
                chunk: ArrayHeader.contiguousChunk(in: shape))
            header.attributes = try reader.attributes()
            header.sample = try reader.type()
            _ = try reader.count()
            guard header.isValid else { throw reader.damage }
            header.readAsNetCDF()
            return (
                header: header, start: try reader.count(bytes: format == 1 ? 4 : 8),
                hasRecords: axes.first?.size == 0
            )
        }
        let sizes = variables.map {
            min(
                size, $0.header.shape.dropFirst($0.hasRecords ? 1 : 0).reduce($0.header.sample?.bytes ?? 1, *)
            )
        }
        let recordSizes = zip(variables, sizes).filter(\.0.hasRecords).map(\.1)
        // Each variable in a record is padded to four bytes, unless it is the only one.
        let recordBytes =
            recordSizes.count == 1 ? recordSizes[0] : recordSizes.reduce(0) { $0 + ($1 + 3) / 4 * 4 }
        for (variable, bytes) in zip(variables, sizes) {
            var header = variable.header
            var steps = header.shape.strides.map { $0 * (header.sample?.bytes ?? 1) }
            if variable.hasRecords {
                steps[0] = recordBytes
                header.chunk[0] = 1
            }
            guard
                Double(variable.start + bytes)
                    + (variable.hasRecords ? Double(recordCount - 1) * Double(recordBytes) : 0)
                    <= Double(size)
            else {
                throw access.corruptionError(
                    "it ends before its last values, probably because a download was not finished")
            }
            arrays.append(ClassicArray(header, access, start: variable.start, steps: steps))
        }
    }

    func paths() -> [String] { arrays.map(\.header.path) }
    func array(_ path: String) -> (any StoredArray)? { arrays.first { $0.header.path == path } }
    func attributes(ofGroup path: String) -> Attributes { globalAttributes }
}

private final class ClassicArray: StoredArray {
    let header: ArrayHeader
    private let access: SourceAccess
    private let start: Int
    /// The stride of each dimension in bytes.
    private let steps: [Int]

    init(_ header: ArrayHeader, _ access: SourceAccess, start: Int, steps: [Int]) {
        self.header = header
        self.access = access
        self.start = start
        self.steps = steps
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkLayout
    {
        let bytes = bytes(ofChunk: index)
        try access.read(into: .init(rebasing: target[..<bytes.count]), at: bytes.lowerBound)
        return ChunkLayout(strides: header.chunk.strides, isBigEndian: true, bytesRead: bytes.count)
    }

    func range(ofChunk index: [Int], with tools: DecodingTools) -> ServerRange? {
        ServerRange(access: access, bytes: bytes(ofChunk: index))
    }

    private func bytes(ofChunk index: [Int]) -> Range<Int> {
        let offset = index.indices.reduce(start) { $0 + index[$1] * header.chunk[$1] * steps[$1] }
        return offset..<offset + header.extent(of: index).product * (header.sample?.bytes ?? 1)
    }

    func texts() throws -> [String]? {
        guard header.sample == nil, header.shape.count == 2, header.shape.product < 1 << 16 else {
            return nil
        }
        return try (0..<header.shape[0]).map { index in
            var bytes = [UInt8](repeating: 0, count: header.shape[1])
            try bytes.withUnsafeMutableBytes { try access.read(into: $0, at: start + index * steps[0]) }
            return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}

private struct HeaderReader {
    let access: SourceAccess
    let size: Int
    /// The size of a count field in bytes.
    var width = 4
    var bytes: [UInt8] = []
    var offset = 0

    var damage: RasterError { access.corruptionError("its header is damaged") }

    /// Everything is padded to four bytes.
    mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        guard offset + count <= min(size, 64 << 20) else { throw damage }
        if offset + count > bytes.count {
            var more = [UInt8](
                repeating: 0, count: min(size, max(16_384, 2 * (offset + count))) - bytes.count)
            try more.withUnsafeMutableBytes { try access.read(into: $0, at: bytes.count) }
            bytes += more
        }
        defer { offset += (count + 3) / 4 * 4 }
        return bytes[offset..<offset + count]
    }

    mutating func count(bytes: Int? = nil, upTo limit: Int = 1 << 56) throws -> Int {
        let count = try take(bytes ?? width).reduce(0) { $0 << 8 | Int($1) }
        guard count >= 0, count <= limit else { throw damage }
        return count
    }

    mutating func name() throws -> String {
        String(decoding: try take(count()).prefix { $0 != 0 }, as: UTF8.self)
    }

    /// Returns nil for text.
    mutating func type() throws -> SampleType? {
        let typesByCode: [SampleType?] = [
            nil, .int8, nil, .int16, .int32, .float32, .float64, .uint8, .uint16, .uint32, .int64, .uint64,
        ]
        return typesByCode[try count(bytes: 4, upTo: typesByCode.count - 1)]
    }

    mutating func list<Entry>(_ entry: (inout HeaderReader) throws -> Entry) throws -> [Entry] {
        _ = try take(4)
        return try (0..<count(upTo: 1 << 16)).map { _ in try entry(&self) }
    }

    mutating func attributes() throws -> Attributes {
        var types = Attributes()
        let all = try list { reader -> (String, String) in
            let name = try reader.name().lowercased()
            guard let type = try reader.type() else { return (name, try reader.name()) }
            if !type.isInteger { types.noteFloats(in: name) }
            let bytes = try reader.take(reader.count() * type.bytes)
            let numbers = stride(from: bytes.startIndex, to: bytes.endIndex, by: type.bytes).map {
                type.value(bits: bytes[$0..<$0 + type.bytes].reduce(0) { $0 << 8 | UInt64($1) })
            }
            return (name, numbers.map(\.description).joined(separator: ","))
        }
        return types.merging(all) { first, _ in first }
    }
}
