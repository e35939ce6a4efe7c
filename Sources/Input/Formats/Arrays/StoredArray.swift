import CKernels
import Mosaic

/// Attributes by their names in small letters. Numbers are written out, with commas between them.
typealias Attributes = [String: String]

extension Attributes {
    /// Empty unless all of the attribute is numbers.
    func numbers(_ name: String) -> [Double] {
        let words = (self[name] ?? "").split { $0 == "," || $0 == " " }
        let numbers = words.compactMap { Double($0) }
        return numbers.count == words.count ? numbers : []
    }

    func words(_ name: String) -> [String] {
        (self[name] ?? "").split { " ,:".contains($0) }.map(String.init)
    }
}

/// What a file says of one of its arrays.
struct ArrayHeader: Sendable {
    /// With its groups: `Grid/precipitation`.
    var path: String
    var dimensions: [String]
    var shape: [Int]
    var chunk: [Int]
    /// nil where it holds no numbers that we read.
    var sample: SampleType?
    var attributes: Attributes = [:]
    /// What it has where nothing was written, if that means no data although no attribute says so.
    var fill: Double?

    var name: String { String(path.split(separator: "/").last ?? "") }

    /// Whether its sizes can be multiplied, and a chunk can be held.
    var isSane: Bool {
        chunk.count == shape.count && dimensions.count == shape.count && shape.allSatisfy { $0 >= 0 }
            && chunk.allSatisfy { $0 > 0 } && shape.reduce(1) { $0 * Double(max(1, $1)) } < 0x1p56
            && chunk.reduce(Double(sample?.bytes ?? 1)) { $0 * Double($1) } <= Double(BandChunks.maxBytes)
    }

    var chunkBytes: Int { chunk.product * (sample?.bytes ?? 1) }

    /// The part of a chunk that lies in the array.
    func extent(of index: [Int]) -> [Int] {
        index.indices.map { min(chunk[$0], shape[$0] - index[$0] * chunk[$0]) }
    }

    /// Chunks for an array that has none: runs of its samples, which lie behind each other in the file.
    static func runs(in shape: [Int]) -> [Int] {
        var room = 1 << 18
        return shape.reversed().map { size in
            let taken = max(1, min(size, room))
            room = taken < size ? 1 : room / taken
            return taken
        }.reversed()
    }

    /// Follows NetCDF's conventions for numbers without a sign, and for samples that nobody wrote.
    mutating func readAsNetCDF() {
        let isUnsigned =
            attributes["_unsigned"].map { $0.lowercased() == "true" }
            ?? (sample == .int8 && attributes.numbers("valid_range") == [0, 255])
        if isUnsigned { sample = sample.map { SampleType(rawValue: "u" + $0.rawValue) ?? $0 } }
        guard let sample else { return }
        let range = sample.range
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

/// How the samples of a chunk lie in memory once it is inflated.
struct ChunkForm: Sendable {
    /// Samples from one step to the next, for each dimension.
    var strides: [Int]
    /// The samples of the chunk if its bytes are still shuffled, else 0.
    var shuffled = 0
    var isBigEndian = false
    /// Of the file.
    var bytesRead = 0

    /// One sample of such a chunk, which the caller may extend to a rectangle.
    func plane(in chunk: UnsafeRawPointer?, of sample: SampleType, at place: [Int]) -> arb_chunk_plane {
        arb_chunk_plane(
            chunk: chunk, sample_bytes: sample.bytes, shuffled: shuffled, is_big_endian: isBigEndian,
            first: zip(place, strides).reduce(0) { $0 + $1.0 * $1.1 }, column_step: 0, row_step: 0,
            columns: 1, rows: 1)
    }
}

/// An array that is read chunk by chunk.
protocol ChunkedArray: AnyObject {
    var header: ArrayHeader { get }

    /// - Parameter target: has `header.chunkBytes`.
    /// - Throws: `RasterError` when the chunk cannot be read.
    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkForm
}

/// An array of NetCDF or Zarr. Any thread may read it.
protocol StoredArray: ChunkedArray, Sendable {
    /// The names along an axis; nil where it has none that we read.
    func texts() throws -> [String]?
    /// Changes with its samples, where the size and the date of one file do not tell that.
    func version() throws -> String?
}

/// The arrays of a file or a store.
protocol ArrayStore: Sendable {
    /// In the order of the file.
    func paths() throws -> [String]
    /// nil where there is none.
    func array(_ path: String) throws -> (any StoredArray)?
    func attributes(ofGroup path: String) throws -> Attributes
}

extension StoredArray {
    func version() throws -> String? { nil }

    /// All values of a small array, scaled, and NaN where it has none.
    func values() throws -> [Double] {
        let (header, tools) = (header, DecodingTools())
        guard let sample = header.sample, header.shape.product <= 1 << 24 else { return [] }
        var values = [Double](repeating: .nan, count: header.shape.product)
        let (buffer, strides) = (tools.chunks(header.chunkBytes), header.shape.strides)
        for index in zip(header.shape, header.chunk).map({ ($0 + $1 - 1) / $1 }).places {
            let form = try read(chunk: index, into: buffer, with: tools)
            for place in header.extent(of: index).places {
                let number = place.indices.reduce(0) {
                    $0 + (index[$1] * header.chunk[$1] + place[$1]) * strides[$1]
                }
                values[number] = sample.value(form.plane(in: buffer.baseAddress, of: sample, at: place))
            }
        }
        // Zarr gives coordinates the fill 0 unless it is told otherwise.
        let fills = header.attributes.numbers("_fillvalue").filter { $0 != 0 }
        let scale = header.attributes.numbers("scale_factor").first ?? 1
        let offset = header.attributes.numbers("add_offset").first ?? 0
        return values.map { fills.contains($0) ? .nan : $0 * scale + offset }
    }
}

extension SampleType {
    /// - Parameter plane: of one sample.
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

// These take a list for the shape of an array, whose last dimension changes fastest.
extension [Int] {
    var product: Int { reduce(1, *) }

    var strides: [Int] { indices.map { self[($0 + 1)...].reduce(1, *) } }

    /// The place of each sample.
    var places: some Sequence<[Int]> { (0..<product).lazy.map(place) }

    func place(of number: Int) -> [Int] {
        var (place, rest) = (self, number)
        for axis in indices.reversed() {
            (rest, place[axis]) = rest.quotientAndRemainder(dividingBy: self[axis])
        }
        return place
    }
}

extension SourceAccess {
    func damage(_ reason: String) -> RasterError {
        RasterError(
            "cannot read \(address.onOneLine): \(reason); restore the file or remove it from the job",
            .damaged, file: address.onOneLine)
    }

    /// Fills `target` with the bytes from `offset` on.
    func read(into target: UnsafeMutableRawBufferPointer, at offset: Int) throws {
        guard let start = target.baseAddress, !target.isEmpty else { return }
        let read = GDALRuntime.capturing {
            OpaqueFile(opening: path)?.read(into: start, at: offset, count: target.count)
        }
        guard read.value == true else { throw error(at: "byte \(offset)", read, "the file ends too early") }
    }
}
