import Basics
import CGDAL
import CISAL
import Files

/// Parses the codecs of a Zarr array and decodes its chunks, using GDAL's decompressors.
struct ZarrCodecs: Sendable {
    /// The dimensions from the slowest to the fastest.
    private var order: [Int]
    private var isBigEndian = false
    private var isShuffled = false
    /// The compressors in the order in which the writer applied them.
    private var compressors: [String] = []
    /// For a sharded array, the shape of an inner chunk and the format of the shard index.
    private(set) var sharding: (chunk: [Int], isIndexFirst: Bool, hasChecksum: Bool)?
    /// The name of the first unsupported codec.
    private(set) var unknown: String?

    /// The compressors of this GDAL.
    static let available: [String] = ["blosc", "zstd", "gzip", "zlib", "lz4", "lzma"].filter {
        $0.withCString { CPLGetDecompressor($0) != nil }
    }

    init(_ metadata: Json, rank: Int, sampleBytes: Int) {
        order = metadata["order"]?.string == "F" ? (0..<rank).reversed() : Array(0..<rank)
        isBigEndian = metadata["dtype"]?.string?.first == ">"
        let all = ["storage_transformers", "codecs", "filters"].flatMap { metadata[$0]?.array ?? [] }
        for codec in all + [metadata[first: "compressor"]].compactMap(\.self) where !codec.isNull {
            add(codec, sampleBytes)
        }
    }

    private mutating func add(_ codec: Json, _ sampleBytes: Int) {
        let name = (codec.string ?? codec[first: "name", "id"]?.string ?? "").replacing(
            "numcodecs.", with: "")
        let settings = codec["configuration"] ?? codec
        switch name {
        case "bytes", "endian": isBigEndian = settings["endian"]?.string == "big"
        case "transpose" where settings["order"]?.counts.sorted() == Array(order.indices):
            order = (settings["order"]?.counts ?? []).map { order[$0] }
        case "shuffle"
        where compressors.isEmpty && settings["elementsize"]?.number ?? 4 == Double(sampleBytes):
            isShuffled = true
        case "sharding_indexed" where sharding == nil && order == order.sorted():
            let index = settings["index_codecs"]?.array ?? []
            sharding = (
                settings["chunk_shape"]?.counts ?? [], settings["index_location"]?.string == "start",
                index.count > 1
            )
            for inner in settings["codecs"]?.array ?? [] { add(inner, sampleBytes) }
        // Rounding needs no decoding, and `ZarrArray.texts` parses strings.
        case "bitround", "vlen-utf8": break
        case _ where name == "crc32c" || Self.available.contains(name): compressors.append(name)
        default: unknown = unknown ?? name
        }
    }

    func layout(of chunk: [Int]) -> ChunkLayout {
        var strides = chunk
        for (axis, stride) in zip(order, order.map { chunk[$0] }.strides) { strides[axis] = stride }
        return ChunkLayout(
            strides: strides, shuffled: isShuffled ? chunk.product : 0, isBigEndian: isBigEndian)
    }

    /// - Returns: the number of bytes written to `target`, or nil if the chunk is damaged.
    func decode(_ stored: [UInt8], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        -> Int?
    {
        var bytes = stored
        for (index, name) in compressors.enumerated().reversed() {
            if name == "crc32c" {
                guard Self.removeChecksum(&bytes) else { return nil }
            } else if index == 0 {
                return Self.undo(name, bytes, into: target)
            } else {
                let buffer = tools.compressed(atLeast: 2 * target.count + 1024)
                guard let count = Self.undo(name, bytes, into: buffer) else { return nil }
                bytes = Array(buffer[..<count])
            }
        }
        guard bytes.count <= target.count else { return nil }
        bytes.withUnsafeBytes(target.copyMemory)
        return bytes.count
    }

    private static func undo(_ name: String, _ bytes: [UInt8], into target: UnsafeMutableRawBufferPointer)
        -> Int?
    {
        guard let codec = CPLGetDecompressor(name)?.pointee, !bytes.isEmpty else { return nil }
        var start = target.baseAddress
        var count = target.count
        func attempt() -> Bool { codec.pfnFunc(bytes, bytes.count, &start, &count, nil, codec.user_data) }
        // Blosc refuses a buffer that is too large, but reports the right size.
        let isDone = GDALRuntime.capturing { attempt() || (1..<target.count).contains(count) && attempt() }
        return isDone.value && count <= target.count ? count : nil
    }

    /// - Returns: whether the last four bytes were the CRC-32C of the others.
    static func removeChecksum(_ bytes: inout [UInt8]) -> Bool {
        guard bytes.count >= 4, let count = Int32(exactly: bytes.count - 4) else { return false }
        let stated = bytes.suffix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
        bytes.removeLast(4)
        return ~crc32_iscsi(&bytes, count, .max) == stated
    }
}

extension Json {
    /// The array as integers, with −1 for any other element.
    var counts: [Int] { (array ?? []).map { $0.number.flatMap { Int(exactly: $0) } ?? -1 } }
}
