import Basics
import Files
import Foundation

/// Binds the HDF5 functions that read raw chunks, which GDAL does not expose. GDAL loads the library under a
/// name that varies between distributions, so the functions are looked up at run time.
package struct HDF5Library: Sendable {
    typealias Handle = Int64
    typealias Sizes = UnsafeMutablePointer<UInt64>?
    typealias Raw = UnsafeMutableRawPointer?
    typealias IntGetter = @convention(c) (Handle) -> Int32
    typealias HandleGetter = @convention(c) (Handle) -> Handle

    /// The library is nil if GDAL has no HDF5, or a version before 1.10.3.
    static let shared = try? HDF5Library()
    private static let lock = NSRecursiveLock()

    let openObjects: @convention(c) (Handle, UInt32, Int, Raw) -> Int
    let fileName: @convention(c) (Handle, Raw, Int) -> Int
    let linkName: @convention(c) (Handle, UnsafePointer<CChar>, Int32, Int32, UInt64, Raw, Int, Handle) -> Int
    let openArray: @convention(c) (Handle, UnsafePointer<CChar>, Handle) -> Handle
    let chunkShape: @convention(c) (Handle, Int32, Sizes) -> Int32
    let filter: @convention(c) (Handle, UInt32, Raw, Raw, Raw, Int, Raw, Raw) -> Int32
    let chunkSize: @convention(c) (Handle, Sizes, Sizes) -> Int32
    let readChunk: @convention(c) (Handle, Handle, Sizes, Raw, Raw) -> Int32
    let typeBytes: @convention(c) (Handle) -> Int
    let extent: @convention(c) (Handle, Sizes, Sizes) -> Int32
    let newSpace: @convention(c) (Int32, Sizes, Sizes) -> Handle
    let select: @convention(c) (Handle, Int32, Sizes, Sizes, Sizes, Sizes) -> Int32
    let readSelection: @convention(c) (Handle, Handle, Handle, Handle, Handle, Raw) -> Int32
    let nativeType: @convention(c) (Handle, Int32) -> Handle
    let offset: @convention(c) (Handle) -> Int
    let space: HandleGetter
    let properties: HandleGetter
    let type: HandleGetter
    let layout: IntGetter
    let externalFiles: IntGetter
    let filterCount: IntGetter
    let order: IntGetter
    let sign: IntGetter
    let release: IntGetter

    private init() throws {
        func find<Function>(_ names: String...) throws -> Function {
            guard let found = names.lazy.compactMap({ dlsym(nil, $0) }).first else {
                throw RasterError("HDF5 lacks \(names[0])")
            }
            return unsafeBitCast(found, to: Function.self)
        }
        openObjects = try find("H5Fget_obj_ids")
        fileName = try find("H5Fget_name")
        linkName = try find("H5Lget_name_by_idx")
        openArray = try find("H5Dopen2")
        chunkShape = try find("H5Pget_chunk")
        filter = try find("H5Pget_filter2")
        chunkSize = try find("H5Dget_chunk_storage_size")
        readChunk = try find("H5Dread_chunk1", "H5Dread_chunk")
        typeBytes = try find("H5Tget_size")
        extent = try find("H5Sget_simple_extent_dims")
        newSpace = try find("H5Screate_simple")
        select = try find("H5Sselect_hyperslab")
        readSelection = try find("H5Dread")
        nativeType = try find("H5Tget_native_type")
        offset = try find("H5Dget_offset")
        space = try find("H5Dget_space")
        properties = try find("H5Dget_create_plist")
        type = try find("H5Dget_type")
        layout = try find("H5Pget_layout")
        externalFiles = try find("H5Pget_external_count")
        filterCount = try find("H5Pget_nfilters")
        order = try find("H5Tget_order")
        sign = try find("H5Tget_sign")
        release = try find("H5Idec_ref")
    }

    /// Runs `body` under a global lock, because not all builds of HDF5 are thread-safe.
    package static func locked<T>(_ body: () throws -> T) rethrows -> T {
        lock.lock()
        defer { lock.unlock() }
        HDF5Messages.silence()
        return try body()
    }

    /// Returns the most recently opened HDF5 file whose path starts with `prefix`.
    func file(beginning prefix: String) -> Handle? {
        var handles = [Handle](repeating: 0, count: 1 << 14)
        let (everywhere, files): (Handle, UInt32) = (0x1F, 1)
        let count = openObjects(everywhere, files, handles.count, &handles)
        return handles.prefix(max(0, count)).sorted().last { path(of: $0)?.hasPrefix(prefix) == true }
    }

    /// Returns the shape that an array has in the file. GDAL reports the sizes of its dimensions instead.
    func shape(of array: Handle) -> [Int] {
        let space = space(array)
        defer { _ = release(space) }
        var sizes = [UInt64](repeating: 0, count: 32)
        let rank = extent(space, &sizes, nil)
        return sizes.prefix(max(0, Int(rank))).map { Int(clamping: $0) }
    }

    /// Reads a box of an array into the first corner of a buffer of the given shape.
    func read(
        _ array: Handle, from start: [UInt64], count: [Int], into target: UnsafeMutableRawBufferPointer,
        shape: [Int]
    ) -> Bool {
        var (start, origin) = (start, [UInt64](repeating: 0, count: start.count))
        var (count, sizes) = (count.map { UInt64($0) }, shape.map { UInt64($0) })
        let file = space(array)
        let memory = newSpace(Int32(shape.count), &sizes, nil)
        let stored = type(array)
        let native = nativeType(stored, 0)
        defer { for handle in [file, memory, stored, native] { _ = release(handle) } }
        return typeBytes(native) * shape.reduce(1, *) == target.count
            && select(file, 0, &start, nil, &count, nil) >= 0
            && select(memory, 0, &origin, nil, &count, nil) >= 0
            && readSelection(array, native, memory, file, 0, target.baseAddress) >= 0
    }

    func path(of object: Handle) -> String? { text { fileName(object, $0, $1) } }

    /// Returns the names in a group in creation order, or none if the file does not track that order.
    func names(in group: String, of file: Handle) -> [String] {
        var names: [String] = []
        while let name = text({ linkName(file, "/" + group, 1, 0, UInt64(names.count), $0, $1, 0) }) {
            names.append(name)
        }
        return names
    }

    private func text(_ fill: (Raw, Int) -> Int) -> String? {
        var bytes = [UInt8](repeating: 0, count: 16_384)
        let count = fill(&bytes, 16_384)
        return count > 0 ? String(decoding: bytes.prefix(count), as: UTF8.self) : nil
    }
}
