import Basics
import CKernels
import Files
import Requests

// The types that the NetCDF, HDF5 and Zarr readers share: array metadata, and protocols for reading chunks.

/// Maps lowercase attribute names to values. Numbers are stored as comma-separated text.
typealias Attributes = [String: String]

extension Attributes {
    /// Returns the numbers in an attribute, or none if any part of it is not a number.
    func numbers(_ name: String) -> [Double] {
        let items = (self[name] ?? "").split { $0 == "," || $0 == " " }
        let numbers = items.compactMap { Double($0) }
        return numbers.count == items.count ? numbers : []
    }

    /// Records that an attribute has a floating-point type, where that decides its meaning.
    mutating func noteFloats(in name: String) {
        if ["valid_range", "valid_min", "valid_max"].contains(name) { self["valid_range_type"] = "float" }
    }

    func names(_ name: String) -> [String] {
        (self[name] ?? "").split { " ,:".contains($0) }.map(String.init)
    }
}

/// The metadata of a multidimensional array.
struct ArrayHeader: Sendable {
    /// The name of the array with its groups, such as `Grid/precipitation`.
    var path: String
    var dimensions: [String]
    var shape: [Int]
    var chunk: [Int]
    /// The sample type, or nil if it is not a supported numeric type.
    var sample: SampleType?
    var attributes: Attributes = [:]
    /// The default fill value of unwritten samples, if it means nodata without an attribute that says so.
    var fill: Double?

    var name: String { String(path.split(separator: "/").last ?? "") }

    /// Whether the sizes are consistent, do not overflow, and let a chunk fit in memory.
    var isValid: Bool {
        chunk.count == shape.count && dimensions.count == shape.count && shape.allSatisfy { $0 >= 0 }
            && chunk.allSatisfy { $0 > 0 } && shape.reduce(1) { $0 * Double(max(1, $1)) } < 0x1p56
            && chunk.reduce(Double(sample?.bytes ?? 1)) { $0 * Double($1) } <= Double(BandChunks.maxBytes)
    }

    var chunkBytes: Int { chunk.product * (sample?.bytes ?? 1) }

    /// Returns the shape of the chunk at `index`, clipped to the bounds of the array.
    func extent(of index: [Int]) -> [Int] {
        index.indices.map { min(chunk[$0], shape[$0] - index[$0] * chunk[$0]) }
    }

    /// Returns a chunk shape for an unchunked array, such that each chunk is contiguous in the file.
    static func contiguousChunk(in shape: [Int]) -> [Int] {
        var samplesLeft = 1 << 18
        return shape.reversed().map { size in
            let taken = max(1, min(size, samplesLeft))
            samplesLeft = taken < size ? 1 : samplesLeft / taken
            return taken
        }.reversed()
    }

    /// Applies NetCDF's conventions for unsigned integers and default fill values.
    mutating func readAsNetCDF() {
        let isUnsigned =
            attributes["_unsigned"].map { $0.lowercased() == "true" }
            ?? (sample == .int8 && attributes.numbers("valid_range") == [0, 255])
        if isUnsigned { sample = sample.map { SampleType(rawValue: "u" + $0.rawValue) ?? $0 } }
        guard let sample else { return }
        let range = sample.range
        // NetCDF fills floats with 9.97e36, and integers with about the extreme of their type.
        fill =
            !sample.isInteger
            ? 0x1.ep122 : sample.bytes == 1 ? nil : range.low < 0 ? range.low + 1 : range.high
        guard sample.isInteger, isUnsigned || sample == .int8 else { return }
        for name in ["_fillvalue", "missing_value", "valid_range", "valid_min", "valid_max", "flag_values"]
        where attributes[name] != nil {
            attributes[name] = attributes.numbers(name).map {
                "\($0 < range.low ? $0 + range.high + 1 : sample == .int8 && $0 > 127 ? $0 - 256 : $0)"
            }.joined(separator: ",")
        }
    }
}

/// The memory layout of a chunk's samples after decompression.
struct ChunkLayout: Sendable {
    /// The stride of each dimension in samples.
    var strides: [Int]
    /// The number of samples in the chunk if its bytes are still shuffled, or else 0.
    var shuffled = 0
    var isBigEndian = false
    /// The number of bytes that were read from the file.
    var bytesRead = 0

    /// Returns a view of the sample at index `position` in a chunk, which may be extended to a rectangle.
    func plane(in chunk: UnsafeRawPointer?, of sample: SampleType, at position: [Int]) -> arb_chunk_plane {
        arb_chunk_plane(
            chunk: chunk, sample_bytes: sample.bytes, shuffled: shuffled, is_big_endian: isBigEndian,
            first: zip(position, strides).reduce(0) { $0 + $1.0 * $1.1 }, column_step: 0, row_step: 0,
            columns: 1, rows: 1)
    }
}

/// An array that is read chunk by chunk.
protocol ChunkedArray: AnyObject {
    var header: ArrayHeader { get }

    /// - Parameter target: a buffer of `header.chunkBytes` bytes.
    /// - Throws: `RasterError` when the chunk cannot be read.
    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkLayout
    /// Returns what to download for a chunk at a server, or nil if that is unknown.
    func range(ofChunk index: [Int], with tools: DecodingTools) throws -> ServerRange?
}

extension ChunkedArray {
    func range(ofChunk index: [Int], with tools: DecodingTools) throws -> ServerRange? { nil }
}

/// An array of NetCDF or Zarr. Any thread may read it.
protocol StoredArray: ChunkedArray, Sendable {
    /// Returns the strings of a text array, such as the labels of an axis, or nil if it has no readable text.
    func texts() throws -> [String]?
    /// Returns a version of the samples, for formats where one file's size and date do not reveal changes.
    func version() throws -> String?
}

/// The arrays of a file or a store.
protocol ArrayStore: Sendable {
    /// Returns the paths of all arrays in file order.
    func paths() throws -> [String]
    /// Returns the array at a path, or nil if there is none.
    func array(_ path: String) throws -> (any StoredArray)?
    func attributes(ofGroup path: String) throws -> Attributes
}

extension StoredArray {
    func version() throws -> String? { nil }

    /// Returns all values of a small array, scaled, with NaN for nodata.
    func values() throws -> [Double] {
        let header = header
        let tools = DecodingTools()
        guard let sample = header.sample, header.shape.product <= 1 << 24 else { return [] }
        var values = [Double](repeating: .nan, count: header.shape.product)
        let buffer = tools.chunks(header.chunkBytes)
        let strides = header.shape.strides
        for index in zip(header.shape, header.chunk).map({ ($0 + $1 - 1) / $1 }).positions {
            let layout = try read(chunk: index, into: buffer, with: tools)
            for position in header.extent(of: index).positions {
                let number = position.indices.reduce(0) {
                    $0 + (index[$1] * header.chunk[$1] + position[$1]) * strides[$1]
                }
                values[number] = sample.value(layout.plane(in: buffer.baseAddress, of: sample, at: position))
            }
        }
        // Zarr gives coordinate arrays a default fill value of 0, which does not mean nodata.
        let fills = header.attributes.numbers("_fillvalue").filter { $0 != 0 }
        let scale = header.attributes.numbers("scale_factor").first ?? 1
        let offset = header.attributes.numbers("add_offset").first ?? 0
        return values.map { fills.contains($0) ? .nan : $0 * scale + offset }
    }
}

extension SampleType {
    /// Returns the value of a plane that has a single sample.
    func value(_ plane: arb_chunk_plane) -> Double {
        var bits: UInt64 = 0
        arb_gather_plane(plane, &bits, 1)
        return value(bits: bits)
    }

    func value(bits: UInt64) -> Double {
        switch self {
        case .float32: Double(Float(bitPattern: UInt32(truncatingIfNeeded: bits)))
        case .float64: Double(bitPattern: bits)
        case .uint8, .uint16, .uint32, .uint64: Double(bits)
        case .int8, .int16, .int32, .int64:
            Double(Int64(bitPattern: bits << (64 - 8 * bytes)) >> (64 - 8 * bytes))
        }
    }

    func bits(of value: Double) -> UInt64 {
        guard isInteger else { return self == .float32 ? UInt64(Float(value).bitPattern) : value.bitPattern }
        guard value < range.high else { return .max >> (64 - 8 * bytes + (range.low < 0 ? 1 : 0)) }
        return UInt64(exactly: value) ?? UInt64(bitPattern: Int64(exactly: value) ?? 0)
    }
}

// Treats a list of integers as the shape of an array whose last dimension changes fastest.
extension [Int] {
    var product: Int { reduce(1, *) }

    var strides: [Int] { indices.map { self[($0 + 1)...].reduce(1, *) } }

    /// The multidimensional index of each sample.
    var positions: some Sequence<[Int]> { (0..<product).lazy.map(position) }

    func position(of number: Int) -> [Int] {
        var position = self
        var rest = number
        for axis in indices.reversed() {
            (rest, position[axis]) = rest.quotientAndRemainder(dividingBy: self[axis])
        }
        return position
    }
}

extension SourceAccess {
    func corruptionError(_ reason: String) -> RasterError {
        RasterError(
            "cannot read \(address.onOneLine): \(reason); restore the file or remove it from the job",
            .damaged, file: address.onOneLine)
    }

    /// Fills `target` with the bytes from `offset` on.
    func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) throws {
        guard let start = target.baseAddress, !target.isEmpty else { return }
        let read = GDALRuntime.capturing {
            RandomAccessFile(opening: path)?.read(into: start, at: offset, count: target.count)
        }
        guard read.value == true else { throw error(at: "byte \(offset)", read, "the file ends too early") }
    }
}
