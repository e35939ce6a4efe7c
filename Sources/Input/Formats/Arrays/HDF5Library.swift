import Foundation

/// What GDAL does not tell of an HDF5 file that it has open: its chunks as they are stored. The library comes
/// with GDAL, under a name of each system's own, so its functions are looked up while the program runs.
package struct HDF5Library: Sendable {
    typealias Handle = Int64
    typealias Sizes = UnsafeMutablePointer<UInt64>?
    typealias Raw = UnsafeMutableRawPointer?
    typealias Question = @convention(c) (Handle) -> Int32
    typealias Opening = @convention(c) (Handle) -> Handle

    /// nil where GDAL has no HDF5, or one before 1.10.3.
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
    let properties: Opening
    let type: Opening
    let layout: Question
    let externalFiles: Question
    let filterCount: Question
    let order: Question
    let sign: Question
    let release: Question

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
        properties = try find("H5Dget_create_plist")
        type = try find("H5Dget_type")
        layout = try find("H5Pget_layout")
        externalFiles = try find("H5Pget_external_count")
        filterCount = try find("H5Pget_nfilters")
        order = try find("H5Tget_order")
        sign = try find("H5Tget_sign")
        release = try find("H5Idec_ref")
    }

    /// Runs `body`, in which the library works. Not all of its builds bear two threads.
    package static func locked<T>(_ body: () throws -> T) rethrows -> T {
        lock.lock()
        defer { lock.unlock() }
        HDF5Messages.silence()
        return try body()
    }

    /// The file that was last opened at a path with this beginning.
    func file(beginning prefix: String) -> Handle? {
        var handles = [Handle](repeating: 0, count: 1 << 14)
        let (everywhere, files): (Handle, UInt32) = (0x1F, 1)
        let count = openObjects(everywhere, files, handles.count, &handles)
        return handles.prefix(max(0, count)).sorted().last { path(of: $0)?.hasPrefix(prefix) == true }
    }

    func path(of object: Handle) -> String? { text { fileName(object, $0, $1) } }

    /// The names in a group in the order of their making; none where the file does not keep it.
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
