import Mosaic

/// A file of NetCDF 3, in any of its three formats: a header, and big-endian samples behind each other.
///
/// NetCDF's library reads no file of a peer or a server, and gives zeros where a download ended too early.
struct ClassicNetCDF: ArrayStore {
    private var arrays: [ClassicArray] = []
    private let global: Attributes

    init(_ access: SourceAccess, size: Int) throws {
        var reader = HeaderReader(access: access, size: size)
        let format = try reader.take(4).last
        reader.width = format == 5 ? 8 : 4
        let records = try reader.count()
        let dimensions = try reader.list { (name: try $0.name(), size: try $0.count()) }
        global = try reader.attributes()
        let variables = try reader.list { reader in
            let name = try reader.name()
            let own = try (0..<reader.count(upTo: 32)).map { _ in
                dimensions[try reader.count(upTo: dimensions.count - 1)]
            }
            let shape = own.map { $0.size == 0 ? records : $0.size }
            var header = ArrayHeader(
                path: name, dimensions: own.map(\.name), shape: shape, chunk: ArrayHeader.runs(in: shape))
            header.attributes = try reader.attributes()
            header.sample = try reader.type()
            _ = try reader.count()
            guard header.isSane else { throw reader.damage }
            header.readAsNetCDF()
            return (
                header: header, start: try reader.count(bytes: format == 1 ? 4 : 8),
                hasRecords: own.first?.size == 0
            )
        }
        let sizes = variables.map {
            min(
                size, $0.header.shape.dropFirst($0.hasRecords ? 1 : 0).reduce($0.header.sample?.bytes ?? 1, *)
            )
        }
        let parts = zip(variables, sizes).filter(\.0.hasRecords).map(\.1)
        // A record of a single variable is not padded.
        let record = parts.count == 1 ? parts[0] : parts.reduce(0) { $0 + ($1 + 3) / 4 * 4 }
        for (variable, bytes) in zip(variables, sizes) {
            var header = variable.header
            var steps = header.shape.strides.map { $0 * (header.sample?.bytes ?? 1) }
            if variable.hasRecords { (steps[0], header.chunk[0]) = (record, 1) }
            guard
                Double(variable.start + bytes)
                    + (variable.hasRecords ? Double(records - 1) * Double(record) : 0) <= Double(size)
            else {
                throw access.damage(
                    "it ends before its last values, probably because a download was not finished")
            }
            arrays.append(ClassicArray(header, access, start: variable.start, steps: steps))
        }
    }

    func paths() -> [String] { arrays.map(\.header.path) }
    func array(_ path: String) -> (any StoredArray)? { arrays.first { $0.header.path == path } }
    func attributes(ofGroup path: String) -> Attributes { global }
}

private final class ClassicArray: StoredArray {
    let header: ArrayHeader
    private let access: SourceAccess
    private let start: Int
    /// Bytes from one step to the next, for each dimension.
    private let steps: [Int]

    init(_ header: ArrayHeader, _ access: SourceAccess, start: Int, steps: [Int]) {
        (self.header, self.access, self.start, self.steps) = (header, access, start, steps)
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkForm
    {
        let bytes = header.extent(of: index).product * (header.sample?.bytes ?? 1)
        let offset = index.indices.reduce(start) { $0 + index[$1] * header.chunk[$1] * steps[$1] }
        try access.read(into: .init(rebasing: target[..<bytes]), at: offset)
        return ChunkForm(strides: header.chunk.strides, isBigEndian: true, bytesRead: bytes)
    }

    func texts() throws -> [String]? {
        guard header.sample == nil, header.shape.count == 2, header.shape.product < 1 << 16 else {
            return nil
        }
        return try (0..<header.shape[0]).map { place in
            var bytes = [UInt8](repeating: 0, count: header.shape[1])
            try bytes.withUnsafeMutableBytes { try access.read(into: $0, at: start + place * steps[0]) }
            return String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
        }
    }
}

private struct HeaderReader {
    let access: SourceAccess
    let size: Int
    /// Bytes of a count.
    var width = 4
    var bytes: [UInt8] = []
    var place = 0

    var damage: RasterError { access.damage("its header is damaged") }

    /// Everything is padded to four bytes.
    mutating func take(_ count: Int) throws -> ArraySlice<UInt8> {
        guard place + count <= min(size, 64 << 20) else { throw damage }
        if place + count > bytes.count {
            var more = [UInt8](repeating: 0, count: min(size, max(16_384, 2 * (place + count))) - bytes.count)
            try more.withUnsafeMutableBytes { try access.read(into: $0, at: bytes.count) }
            bytes += more
        }
        defer { place += (count + 3) / 4 * 4 }
        return bytes[place..<place + count]
    }

    mutating func count(bytes: Int? = nil, upTo limit: Int = 1 << 56) throws -> Int {
        let count = try take(bytes ?? width).reduce(0) { $0 << 8 | Int($1) }
        guard count >= 0, count <= limit else { throw damage }
        return count
    }

    mutating func name() throws -> String {
        String(decoding: try take(count()).prefix { $0 != 0 }, as: UTF8.self)
    }

    /// nil for text.
    mutating func type() throws -> SampleType? {
        let all: [SampleType?] = [
            nil, .int8, nil, .int16, .int32, .float32, .float64, .uint8, .uint16, .uint32, .int64, .uint64,
        ]
        return all[try count(bytes: 4, upTo: all.count - 1)]
    }

    mutating func list<Entry>(_ entry: (inout HeaderReader) throws -> Entry) throws -> [Entry] {
        _ = try take(4)
        return try (0..<count(upTo: 1 << 16)).map { _ in try entry(&self) }
    }

    mutating func attributes() throws -> Attributes {
        let all = try list { reader -> (String, String) in
            let name = try reader.name().lowercased()
            guard let type = try reader.type() else { return (name, try reader.name()) }
            let bytes = try reader.take(reader.count() * type.bytes)
            let numbers = stride(from: bytes.startIndex, to: bytes.endIndex, by: type.bytes).map {
                type.value(bits: bytes[$0..<$0 + type.bytes].reduce(0) { $0 << 8 | UInt64($1) })
            }
            return (name, numbers.map(\.description).joined(separator: ","))
        }
        return Dictionary(all) { first, _ in first }
    }
}
