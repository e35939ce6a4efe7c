import Foundation
import Mosaic
import Synchronization

/// An array of a Zarr store.
final class ZarrArray: StoredArray {
    let header: ArrayHeader
    private let metadata: Json
    private let folder: ZarrFolder
    private let codecs: ZarrCodecs
    /// The part of the array in one file: a chunk or a shard.
    private let fileShape: [Int]
    /// What a missing chunk has.
    private let fill: Double
    /// Its files on a disk, as `version` has seen them.
    private let files = Mutex<[String: VirtualFile.Status]>([:])

    init(_ metadata: Json, _ attributes: Attributes, at path: String, in folder: ZarrFolder) {
        (self.metadata, self.folder) = (metadata, folder)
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
        fill = stated ?? (header.sample?.isInteger == true ? 0 : .nan)
        // xarray writes the fill of floats in Base64.
        if attributes.numbers("_fillvalue").isEmpty,
            let bytes = Data(base64Encoded: attributes["_fillvalue"] ?? ""), bytes.count == 8
        {
            header.attributes["_fillvalue"] = "\(bytes.withUnsafeBytes { $0.loadUnaligned(as: Double.self) })"
        }
        // Version 3 must have a fill, and has 0 where nobody chose one.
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
            (header.sample, header.attributes["units"]) = (.int64, "\(units[unit] ?? unit) since 1970-01-01")
        }
    }

    private func checkCodecs() throws {
        guard let name = codecs.unknown else { return }
        let known = ZarrCodecs.available.joined(separator: ", ")
        let other =
            ["blosc", "lz4", "lzma", "zstd"].contains(name) ? ", or use Debian's GDAL, which has it" : ""
        throw RasterError(
            "cannot read \(folder.file(header.path).address.onOneLine): "
                + "the Zarr codec \(name.quoted) is not among those of this GDAL (\(known)); "
                + "save the store with one of these\(other)"
        )
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkForm
    {
        guard let stored = try stored(index, limit: 2 * target.count + 1024) else {
            withUnsafeBytes(of: header.sample?.bits(of: fill) ?? 0) {
                target.copyBytes(from: $0.prefix(target.count))
            }
            return ChunkForm(strides: index.map { _ in 0 })
        }
        guard codecs.decode(stored, into: target, with: tools) == target.count else {
            throw folder.file(key(of: index)).damage("its compressed data is damaged")
        }
        var form = codecs.form(of: header.chunk)
        form.bytesRead = stored.count
        return form
    }

    private var chunksInFile: [Int] { zip(fileShape, header.chunk).map(/) }

    private func key(of index: [Int]) -> String {
        let encoding = metadata["chunk_key_encoding"]
        let isOld = metadata["dtype"] != nil || encoding?["name"]?.string == "v2"
        let separator = (encoding?["configuration"]?["separator"] ?? metadata["dimension_separator"])?.string
        let parts =
            (isOld ? (index.isEmpty ? ["0"] : []) : ["c"]) + zip(index, chunksInFile).map { String($0 / $1) }
        return header.path + "/" + parts.joined(separator: separator.map { $0 == "." } ?? isOld ? "." : "/")
    }

    /// nil for a chunk that nobody wrote.
    private func stored(_ index: [Int], limit: Int) throws -> [UInt8]? {
        try checkCodecs()
        let key = key(of: index)
        let bytes =
            try codecs.sharding == nil
            ? folder.read(key, limit: limit) : part(index, ofShard: key, limit: limit)
        if let planned = files.withLock({ $0[key] }), try folder.status(key) != planned {
            throw RasterError(
                "\(folder.file(key).address.onOneLine) changed while it was read; submit the job again",
                .changed)
        }
        return bytes
    }

    private func part(_ index: [Int], ofShard key: String, limit: Int) throws -> [UInt8]? {
        guard let sharding = codecs.sharding, let size = try folder.status(key)?.size else { return nil }
        let (counts, damage) = (chunksInFile, folder.file(key).damage("its list of chunks is damaged"))
        let length = 16 * counts.product + (sharding.hasChecksum ? 4 : 0)
        guard length <= size else { throw damage }
        var list = try folder.read(sharding.isIndexFirst ? 0..<length : size - length..<size, of: key)
        guard !sharding.hasChecksum || ZarrCodecs.removeChecksum(&list) else { throw damage }
        let place = zip(index, counts).reduce(0) { $0 * $1.1 + $1.0 % $1.1 }
        let (start, count) = list.withUnsafeBytes {
            $0.loadUnaligned(fromByteOffset: 16 * place, as: (Int, Int).self)
        }
        guard start != -1 else { return nil }
        guard (0...size).contains(start), (0...min(limit, size - start)).contains(count) else { throw damage }
        return try folder.read(start..<start + count, of: key)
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
        // Texts of any length have it before them. The others are padded with zeros, as is ASCII in UTF-32.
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

    /// On a disk every file counts. At a server the file of its metadata stands for all.
    func version() throws -> String? {
        try checkCodecs()
        var (found, waiting) = ([String: VirtualFile.Status](), folder.isOnDisk ? [(header.path, 0)] : [])
        while let (next, depth) = waiting.popLast() {
            for key in try folder.list(next).map({ "\(next)/\($0)" }) {
                guard let status = try folder.status(key) else {
                    throw folder.file(key).damage("it is a link that cannot be followed")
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
