import Basics
import CGDAL
import Files
import Requests

/// Reads NetCDF 4 and HDF5 through GDAL's multidimensional API, whose HDF5 driver supports remote files and
/// locks none. `@unchecked` is safe because each call runs in `HDF5Library.locked`.
final class HDF5Store: ArrayStore, @unchecked Sendable {
    fileprivate let access: SourceAccess
    fileprivate let library: HDF5Library
    fileprivate let file: HDF5Library.Handle
    private let dataset: GDALDatasetH
    private let root: GDALGroupH

    init(_ access: SourceAccess, size: Int) throws {
        guard let library = HDF5Library.shared else {
            throw RasterError(
                "cannot read \(access.address.onOneLine): this GDAL has no HDF5 support; use Debian's GDAL "
                    + "or the Arbutus Python wheel"
            )
        }
        self.access = access
        self.library = library
        // The offset is written as 00, because GDAL takes a single 0 for the first file of an HDF5 family.
        let prefix = "/vsisubfile/00_\(size),"
        // A read error also fails a file that has opened.
        var closeOnFailure = {}
        defer { HDF5Library.locked(closeOnFailure) }
        (dataset, root, file) = try Self.withLibrary(access, at: "its header") {
            let opened =
                GDALOpenEx("HDF5:" + prefix + access.path, UInt32(GDAL_OF_MULTIDIM_RASTER), nil, nil, nil)
            guard let opened else { return nil }
            if let file = library.file(beginning: prefix), let root = GDALDatasetGetRootGroup(opened) {
                closeOnFailure = {
                    GDALGroupRelease(root)
                    GDALClose(opened)
                }
                return (opened, root, file)
            }
            GDALClose(opened)
            return nil
        }
        closeOnFailure = {}
    }

    deinit {
        HDF5Library.locked {
            GDALGroupRelease(root)
            GDALClose(dataset)
        }
    }

    /// - Parameter body: returns nil on failure. Reported read errors count too, because GDAL skips
    ///   unreadable attributes.
    fileprivate static func withLibrary<T>(
        _ access: SourceAccess, at position: String, _ body: () throws -> T?
    )
        throws -> T
    {
        let outcome = try HDF5Library.locked { try GDALRuntime.capturing(body) }
        guard let value = outcome.value, outcome.failure == nil else {
            throw access.error(at: position, outcome, "it is damaged, or ends too early")
        }
        return value
    }

    func paths() throws -> [String] {
        try Self.withLibrary(access, at: "its header") { paths(in: "", depth: 0) }
    }

    private func paths(in group: String, depth: Int) -> [String] {
        let order = Dictionary(zip(library.names(in: group, of: file), 0...), uniquingKeysWith: min)
        func listed(_ list: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) -> [String] {
            defer { CSLDestroy(list) }
            return StringList.strings(list).sorted { order[$0] ?? 0 < order[$1] ?? 0 }.map {
                group.isEmpty ? $0 : "\(group)/\($0)"
            }
        }
        return with(group: group) {
            listed(GDALGroupGetMDArrayNames($0, nil))
                + (depth < 6
                    ? listed(GDALGroupGetGroupNames($0, nil)).flatMap { paths(in: $0, depth: depth + 1) }
                    : [])
        } ?? []
    }

    private func with<T>(group path: String, _ body: (GDALGroupH) -> T?) -> T? {
        guard !path.isEmpty else { return body(root) }
        guard let group = GDALGroupOpenGroupFromFullname(root, "/" + path, nil) else { return nil }
        defer { GDALGroupRelease(group) }
        return body(group)
    }

    func array(_ path: String) throws -> (any StoredArray)? {
        let parts = path.split(separator: "/")
        return try Self.withLibrary(access, at: path.onOneLine) { () -> HDF5Array?? in
            let handle = with(group: parts.dropLast().joined(separator: "/")) {
                GDALGroupOpenMDArray($0, String(parts.last ?? ""), nil)
            }
            let array = try handle.map { try HDF5Array($0, at: path, in: self) }
            // NetCDF keeps an empty array for each dimension that has no coordinates.
            return .some(
                array?.header.attributes["name"]?.contains("but not a netCDF variable") == true ? nil : array)
        }
    }

    func attributes(ofGroup path: String) throws -> Attributes {
        try Self.withLibrary(access, at: "its header") {
            with(group: path) { group in Self.attributes { GDALGroupGetAttributes(group, &$0, nil) } }
        }
    }

    fileprivate static func attributes(_ list: (inout Int) -> UnsafeMutablePointer<GDALAttributeH?>?)
        -> Attributes
    {
        var count = 0
        guard let all = list(&count) else { return [:] }
        defer { GDALReleaseAttributes(all, count) }
        return UnsafeBufferPointer(start: all, count: count).reduce(into: [:]) { found, attribute in
            let name = String(cString: GDALAttributeGetName(attribute)).lowercased()
            let type = GDALAttributeGetDataType(attribute)
            defer { GDALExtendedDataTypeRelease(type) }
            var count = 0
            if GDALExtendedDataTypeGetClass(type) == GEDTC_STRING {
                let texts = GDALAttributeReadAsStringArray(attribute)
                defer { CSLDestroy(texts) }
                found[name] = StringList.strings(texts).joined(separator: ",")
            } else if GDALExtendedDataTypeGetClass(type) == GEDTC_NUMERIC,
                let numbers = GDALAttributeReadAsDoubleArray(attribute, &count)
            {
                defer { VSIFree(numbers) }
                if GDALDataTypeIsInteger(GDALExtendedDataTypeGetNumericDataType(type)) == 0 {
                    found.noteFloats(in: name)
                }
                found[name] = (0..<count).map { "\(numbers[$0])" }.joined(separator: ",")
            }
        }
    }
}

/// Chunks that are deflated, shuffled or plain are inflated here, outside the lock. GDAL reads all others.
private final class HDF5Array: StoredArray, @unchecked Sendable {
    private(set) var header: ArrayHeader
    private let store: HDF5Store
    private let handle: GDALMDArrayH
    private let type: GDALExtendedDataTypeH?
    private let arrayID: HDF5Library.Handle
    private var filters: [Int32] = []
    /// The array's shape in the file, if it differs from its unlimited dimension. GDAL cannot read it then.
    private var storedShape: [Int]?
    /// The layout of a raw chunk, or nil if GDAL reads the chunks.
    private var rawLayout: ChunkLayout?

    private static let deflate: Int32 = 1
    private static let shuffle: Int32 = 2
    /// The filters with higher numbers are plugins.
    private static let lastBuiltInFilter: Int32 = 255
    private static let chunkedLayout: Int32 = 2

    init(_ handle: GDALMDArrayH, at path: String, in store: HDF5Store) throws {
        self.handle = handle
        self.store = store
        type = GDALMDArrayGetDataType(handle)
        arrayID = store.library.openArray(store.file, "/" + path, 0)
        var count = 0
        let list = GDALMDArrayGetDimensions(handle, &count)
        defer { GDALReleaseDimensions(list, count) }
        let axes = UnsafeBufferPointer(start: list, count: count)
        var shape = axes.map { Int(clamping: GDALDimensionGetSize($0)) }
        let stored = store.library.shape(of: arrayID)
        if stored != shape, stored.count == shape.count {
            storedShape = stored
            shape = zip(shape, stored).map(max)
        }
        header = ArrayHeader(
            path: path, dimensions: axes.map { String(cString: GDALDimensionGetName($0)) }, shape: shape,
            chunk: ArrayHeader.contiguousChunk(in: shape))
        header.attributes = StringList.with(["SHOW_ALL=YES"]) { all in
            HDF5Store.attributes { GDALMDArrayGetAttributes(handle, &$0, all) }
        }
        try readStorage()
        header.readAsNetCDF()
    }

    deinit {
        HDF5Library.locked {
            _ = store.library.release(arrayID)
            GDALExtendedDataTypeRelease(type)
            GDALMDArrayRelease(handle)
        }
    }

    private func readStorage() throws {
        let library = store.library
        let (properties, stored) = (library.properties(arrayID), library.type(arrayID))
        defer { _ = (library.release(properties), library.release(stored)) }
        let layout = library.layout(properties)
        // External files are refused, because they would escape change detection and the scene roots.
        guard layout <= Self.chunkedLayout, library.externalFiles(properties) == 0,
            library.path(of: arrayID) == library.path(of: store.file)
        else {
            throw RasterError(
                "cannot use \(store.access.address.onOneLine): \(header.path.onOneLine) is stored in other "
                    + "files; copy it into a single file with nccopy"
            )
        }
        let name = GDALGetDataTypeName(GDALExtendedDataTypeGetNumericDataType(type)).map {
            String(cString: $0).lowercased()
        }
        // GDAL before 3.7 has no signed 8-bit type.
        header.sample =
            name == "byte" ? (library.sign(stored) == 1 ? .int8 : .uint8) : name.flatMap(SampleType.init)
        var chunk = [UInt64](repeating: 0, count: header.shape.count)
        guard layout == Self.chunkedLayout,
            library.chunkShape(properties, Int32(chunk.count), &chunk) == chunk.count
        else { return }
        header.chunk = chunk.map { Int(clamping: $0) }
        filters = (0..<max(0, library.filterCount(properties))).map {
            library.filter(properties, UInt32($0), nil, nil, nil, 0, nil, nil)
        }
        guard header.isValid, library.typeBytes(stored) == header.sample?.bytes,
            [[], [Self.deflate], [Self.shuffle], [Self.shuffle, Self.deflate]].contains(filters)
        else { return }
        rawLayout = ChunkLayout(
            strides: header.chunk.strides, shuffled: filters.first == Self.shuffle ? header.chunk.product : 0,
            isBigEndian: library.order(stored) == 1)
    }

    func read(chunk index: [Int], into target: UnsafeMutableRawBufferPointer, with tools: DecodingTools)
        throws -> ChunkLayout
    {
        var start = zip(index, header.chunk).map { UInt64($0 * $1) }
        let library = store.library
        let position = "\(header.name.onOneLine)[\(start.map { String($0) }.joined(separator: ","))]"
        let isDeflated = filters.last == Self.deflate
        let extent = header.extent(of: index)
        let written = storedShape.map { shape in
            index.indices.map { max(0, min(extent[$0], shape[$0] - Int(start[$0]))) }
        }
        // A download under the library's lock would stop the prefetching, and the reads of all other files.
        if Location(store.access.path).isCached, let part = try range(ofChunk: index, with: tools) {
            try ServerReads.shared.reading(part) {}
        }
        let stored = try HDF5Store.withLibrary(store.access, at: position) { () -> UnsafeRawBufferPointer?? in
            var (size, skippedFilters): (UInt64, UInt32) = (0, 0)
            // A chunk that was never written has no size.
            if rawLayout != nil, written ?? extent == extent, library.chunkSize(arrayID, &start, &size) >= 0,
                size > 0,
                isDeflated ? size <= 2 * target.count + 1024 : size == target.count
            {
                let buffer = isDeflated ? tools.compressed(atLeast: Int(size)) : target
                guard library.readChunk(arrayID, 0, &start, &skippedFilters, buffer.baseAddress) >= 0 else {
                    return nil
                }
                if skippedFilters == 0 { return UnsafeRawBufferPointer(rebasing: buffer[..<Int(size)]) }
            }
            if written.map({ read($0, from: start, into: target, shape: extent) })
                ?? (GDALMDArrayRead(handle, start, extent, nil, nil, type, target.baseAddress, nil, 0) != 0)
            {
                return .some(nil)
            }
            guard let plugin = filters.first(where: { $0 > Self.lastBuiltInFilter }) else { return nil }
            throw RasterError(
                "cannot read \(store.access.address.onOneLine): this GDAL lacks the HDF5 filter \(plugin), "
                    + "or the file is damaged; set HDF5_PLUGIN_PATH, or save the file with zlib compression",
                .damaged)
        }
        guard let stored, var rawLayout else {
            return ChunkLayout(strides: extent.strides, bytesRead: target.count)
        }
        do { if isDeflated { try tools.inflate(chunk: stored, into: target) } } catch {
            throw store.access.corruptionError("at \(position), \(error)")
        }
        rawLayout.bytesRead = stored.count
        return rawLayout
    }

    /// Reads the part of a chunk that the file has. The rest gets the fill value, as in the NetCDF library.
    private func read(
        _ count: [Int], from start: [UInt64], into target: UnsafeMutableRawBufferPointer, shape: [Int]
    ) -> Bool {
        guard let sample = header.sample else { return false }
        let part = UnsafeMutableRawBufferPointer(rebasing: target[..<(shape.product * sample.bytes)])
        if count != shape {
            let fill =
                (header.attributes.numbers("_fillvalue") + header.attributes.numbers("missing_value")).first
                ?? header.fill
            withUnsafeBytes(of: sample.bits(of: fill ?? (sample == .int8 ? -127 : 255))) { bytes in
                for index in part.indices { part[index] = bytes[index % sample.bytes] }
            }
        }
        return count.contains(0)
            || store.library.read(arrayID, from: start, count: count, into: part, shape: shape)
    }

    func range(ofChunk index: [Int], with tools: DecodingTools) throws -> ServerRange? {
        var start = zip(index, header.chunk).map { UInt64($0 * $1) }
        let library = store.library
        let sampleBytes = header.sample?.bytes ?? 1
        let bytes = try HDF5Store.withLibrary(store.access, at: header.path.onOneLine) { () -> Range<Int>?? in
            // Only an array without chunks has an offset.
            if case let offset = library.offset(arrayID), (1..<1 << 56).contains(offset) {
                let first =
                    offset + sampleBytes
                    * zip(start, header.shape.strides).reduce(0) { $0 + Int($1.0) * $1.1 }
                return first..<first + sampleBytes * header.extent(of: index).product
            }
            var (size, skippedFilters): (UInt64, UInt32) = (0, 0)
            guard library.chunkSize(arrayID, &start, &size) >= 0, size > 0,
                size <= 2 * header.chunkBytes + 1024
            else { return .some(nil) }
            // The library's function for a chunk's address would download the index of all chunks.
            let buffer = tools.compressed(atLeast: Int(size)).baseAddress
            return .some(
                PluginFile.bytes(readInto: buffer) {
                    _ = library.readChunk(arrayID, 0, &start, &skippedFilters, buffer)
                }
            )
        }
        return bytes.map { ServerRange(access: store.access, bytes: $0) }
    }

    func texts() throws -> [String]? {
        guard GDALExtendedDataTypeGetClass(type) == GEDTC_STRING, header.shape.count == 1,
            header.shape[0] < 1 << 16
        else { return nil }
        var texts = [UnsafeMutablePointer<CChar>?](repeating: nil, count: header.shape[0])
        defer { for text in texts { VSIFree(text) } }
        return try HDF5Store.withLibrary(store.access, at: header.path.onOneLine) {
            GDALMDArrayRead(handle, [0], header.shape, nil, nil, type, &texts, nil, 0) == 0
                ? nil : texts.map { $0.map { String(cString: $0) } ?? "" }
        }
    }
}
