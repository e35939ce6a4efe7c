import Basics
import Files
import Foundation
import Requests
import Synchronization

/// Reads the metadata and the chunks of one array in a Zarr store of version 2 or 3.
final class ZarrArray: StoredArray {
    let header: ArrayHeader
    private let metadata: Json
    private let folder: ZarrFolder
    private let codecs: ZarrCodecs
    /// The part of the array in one file: a chunk or a shard.
    private let fileShape: [Int]
    /// The value of all samples in a missing chunk.
    private let fill: Double
    /// The sizes and dates of its files when `version()` was called, for detecting later changes.
    private let files = Mutex<[String: VirtualFile.Status]>([:])

    init(_ metadata: Json, _ attributes: Attributes, at path: String, in folder: ZarrFolder) {
        self.metadata = metadata
        self.folder = folder
        let shape = metadata["shape"]?.counts ?? []
        let names =
            metadata["dimension_names"]?.array?.compactMap(\.string)
            ?? (attributes["_array_dimensions"] ?? "").split(separator: ",").map(String.init)
        fileShape =
            (metadata["chunks"] ?? metadata["chunk_grid"]?["configuration"]?["chunk_shape"])?.counts ?? []
        var header = ArrayHeader(
            path: path, dimensions: names.count == shape.count ? names : shape.indices.map { "dim\($0)" },
            shape: shape, chunk: fileShape, attributes: attributes)
        Self.readType(metadata[first: "dtype", "data_type"], into: &header)
        codecs = ZarrCodecs(metadata, rank: shape.count, sampleBytes: header.sample?.bytes ?? 1)
        if let inner = codecs.sharding?.chunk {
            let fits =
                fileShape.count == inner.count
                && zip(fileShape, inner).allSatisfy { $1 > 0 && $0 > 0 && $0 % $1 == 0 }
            header.chunk =
                fits && zip(fileShape, inner).reduce(1, { $0 * Double($1.0 / $1.1) }) < 0x1p22 ? inner : []
        }
        let stated = metadata["fill_value"].flatMap { value in
            guard let text = value.string, text.hasPrefix("0x") else {
                return value.number ?? value.string.flatMap(Double.init)
            }
            return UInt64(text.dropFirst(2), radix: 16).flatMap { header.sample?.value(bits: $0) }
        }
        // Without a fill value, zarr-python omits the chunks that are all 0.
        fill = stated ?? 0
        // xarray writes the fill value of a floating-point array in Base64.
        if attributes.numbers("_fillvalue").isEmpty,
            let bytes = Data(base64Encoded: attributes["_fillvalue"] ?? ""), bytes.count == 8
        {
            header.attributes["_fillvalue"] = "\(bytes.withUnsafeBytes { $0.loadUnaligned(as: Double.self) })"
        }
        // Zarr 3 requires a fill value and defaults to 0, so 0 means nodata only in version 2.
        let declared = stated.flatMap { $0 != 0 || metadata["dtype"] != nil ? "\($0)" : nil }
        header.attributes["_fillvalue"] =
            header.attributes["_fillvalue"] ?? declared ?? attributes["fill_value"]
        if attributes["_unsigned"] != nil { header.readAsNetCDF() }
        header.fill = header.sample?.isInteger == true ? nil : .nan
        self.header = header
    }

    private static func readType(_ type: Json?, into header: inout ArrayHeader) {
        let name = type?.string ?? type?["name"]?.string ?? ""
        header.sample = name == "bool" ? .uint8 : SampleType(rawValue: name)
        if let found = name.wholeMatch(of: compiled(/[<>|]([biuf])([1248])/)), let bytes = Int(found.2) {
            header.sample = SampleType(
                rawValue: "\(found.1 == "i" ? "int" : found.1 == "f" ? "float" : "uint")\(8 * bytes)")
        }
        let unit =
            name == "numpy.datetime64"
            ? type?["configuration"]?["unit"]?.string
            : name.hasPrefix("<M8[") ? String(name.dropFirst(4).dropLast()) : nil
        let units = [
            "ns": "nanosecond", "us": "microsecond", "ms": "millisecond", "m": "minute", "M": "month",
            "Y": "year", "W": "week",
        ]
        if let unit {
            header.sample = .int64
            header.attributes["units"] = "\(units[unit] ?? unit) since 1970-01-01"
        }
    }

    private func checkCodecs() throws {
        guard let name = codecs.unknown else { return }
        let known = ZarrCodecs.available.joined(separator: ", ")
        let gdalAdvice =
            ["blosc", "lz4", "lzma", "zstd"].contains(name) ? ", or use Debian's GDAL, which has it" : ""
        throw RasterError(
            "cannot read \(folder.file(header.path).address.onOneLine): "
                + "the Zarr codec \(name.quoted) is not supported by this GDAL (it has \(known)); "
                + "save the store with one of these\(gdalAdvice)"
        )
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkLayout
    {
        guard let stored = try stored(index, limit: 2 * target.count + 1024) else {
            withUnsafeBytes(of: header.sample?.bits(of: fill) ?? 0) {
                target.copyBytes(from: $0.prefix(target.count))
            }
            return ChunkLayout(strides: index.map { _ in 0 })
        }
        guard codecs.decode(stored, into: target, with: tools) == target.count else {
            throw folder.file(key(of: index)).corruptionError("its compressed data is damaged")
        }
        var layout = codecs.layout(of: header.chunk)
        layout.bytesRead = stored.count
        return layout
    }

    func range(ofChunk index: [Int], with tools: DecodingTools) throws -> ServerRange? {
        let key = key(of: index)
        // The size of a chunk's own file is unknown, but compression hardly ever enlarges it.
        let size = header.chunkBytes + 1024
        var range = ServerRange(access: folder.file(key), bytes: 0..<size)
        if codecs.sharding != nil {
            range.lookup = ServerRange.Lookup(chunk: index) { [self] in
                try byteRange(index, ofShard: key, limit: 2 * size)
            }
        }
        return range
    }

    private var chunksInFile: [Int] { zip(fileShape, header.chunk).map(/) }

    private func key(of index: [Int]) -> String {
        let encoding = metadata["chunk_key_encoding"]
        let hasVersion2Keys = metadata["dtype"] != nil || encoding?["name"]?.string == "v2"
        let separator = (encoding?["configuration"]?["separator"] ?? metadata["dimension_separator"])?.string
        let parts =
            (hasVersion2Keys ? (index.isEmpty ? ["0"] : []) : ["c"])
            + zip(index, chunksInFile).map { String($0 / $1) }
        return header.path + "/"
            + parts.joined(separator: separator.map { $0 == "." } ?? hasVersion2Keys ? "." : "/")
    }

    /// Returns the stored bytes of a chunk, or nil if it was never written.
    private func stored(_ index: [Int], limit: Int) throws -> [UInt8]? {
        try checkCodecs()
        let key = key(of: index)
        let bytes =
            try codecs.sharding == nil
            ? folder.read(key, limit: limit)
            : byteRange(index, ofShard: key, limit: limit).map { try folder.read($0, of: key) }
        if let planned = files.withLock({ $0[key] }), try folder.status(key) != planned {
            throw RasterError(
                "\(folder.file(key).address.onOneLine) changed while it was read; submit the job again",
                .changed)
        }
        return bytes
    }

    private func byteRange(_ index: [Int], ofShard key: String, limit: Int) throws -> Range<Int>? {
        guard let sharding = codecs.sharding, let size = try folder.status(key)?.size else { return nil }
        let counts = chunksInFile
        let damage = folder.file(key).corruptionError("its list of chunks is damaged")
        // The index has a 64-bit offset and length for each chunk. An offset of -1 marks a missing one.
        let length = 16 * counts.product + (sharding.hasChecksum ? 4 : 0)
        guard length <= size else { throw damage }
        var shardIndex = try folder.read(sharding.isIndexFirst ? 0..<length : size - length..<size, of: key)
        guard !sharding.hasChecksum || ZarrCodecs.removeChecksum(&shardIndex) else { throw damage }
        let slot = zip(index, counts).reduce(0) { $0 * $1.1 + $1.0 % $1.1 }
        let (start, count) = shardIndex.withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: 16 * slot, as: (Int, Int).self)
        }
        guard start != -1 else { return nil }
        guard (0...size).contains(start), (0...min(limit, size - start)).contains(count) else { throw damage }
        return start..<start + count
    }

    func texts() throws -> [String]? {
        guard header.shape.count == 1, header.chunk == header.shape,
            let stored = try stored([0], limit: 1 << 20)
        else { return nil }
        var bytes = [UInt8](repeating: 0, count: 1 << 20)
        guard
            let count = bytes.withUnsafeMutableBytes({
                codecs.decode(stored, into: $0, with: DecodingTools())
            }), count >= header.shape[0]
        else { return nil }
        // Variable-length strings have a length prefix. Others are padded with zeros, as is ASCII in UTF-32.
        let hasLengths = ["|O", "string"].contains(metadata[first: "dtype", "data_type"]?.string)
        var rest = bytes[..<count].dropFirst(hasLengths ? 4 : 0)
        return (0..<header.shape[0]).map { _ in
            let length =
                hasLengths
                ? 4 + rest.prefix(4).reversed().reduce(0) { $0 << 8 | Int($1) } : count / header.shape[0]
            defer { rest = rest.dropFirst(length) }
            return String(
                decoding: rest.prefix(length).dropFirst(hasLengths ? 4 : 0).filter { $0 != 0 }, as: UTF8.self)
        }
    }

    /// The version covers every file on a disk, but only the metadata file on a server.
    func version() throws -> String? {
        try checkCodecs()
        var found = [String: VirtualFile.Status]()
        var waiting = folder.isOnDisk ? [(header.path, 0)] : []
        while let (next, depth) = waiting.popLast() {
            for key in try folder.list(next).map({ "\(next)/\($0)" }) {
                guard let status = try folder.status(key) else {
                    throw folder.file(key).corruptionError("it is a link that cannot be followed")
                }
                if !status.isFolder {
                    found[key] = status
                } else if depth < header.shape.count {
                    waiting.append((key, depth + 1))
                }
            }
        }
        if !folder.isOnDisk {
            let key = header.path + (metadata["dtype"] == nil ? "/zarr.json" : "/.zarray")
            VirtualFile.forget(folder.file(header.path).path)
            found[key] = try folder.status(key)
        }
        files.withLock { $0 = found }
        return Checksum.text(found.map { "\($0) \($1.size) \($1.modified);" }.sorted().joined().utf8)
    }
}
