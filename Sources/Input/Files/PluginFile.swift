import Basics
import CGDAL
import Foundation
import Synchronization

/// An open remote file in one of our GDAL virtual file system plugins. It implements GDAL's seek and read
/// callbacks with a closure, and is not thread-safe.
package final class PluginFile {
    /// Fills a buffer from a file offset, and returns the number of bytes read.
    typealias Reading = (Int, UnsafeMutableRawBufferPointer) throws -> Int

    private let size: Int
    private let reading: Reading
    private(set) var position: vsi_l_offset = 0
    private(set) var isAtEnd = false

    init(size: Int, _ reading: @escaping Reading) {
        self.size = size
        self.reading = reading
    }

    /// Registers a virtual file system with GDAL for the paths that begin with `prefix`.
    ///
    /// - Parameter complete: adds the callbacks that take a path. Their first argument is the prefix.
    static func install(_ prefix: String, _ complete: (inout VSIFilesystemPluginCallbacksStruct) -> Void) {
        guard let callbacks = VSIAllocFilesystemPluginCallbacksStruct() else {
            preconditionFailure("GDAL has no memory for a file system's callbacks")
        }
        // GDAL copies the callbacks but keeps the pointer to the prefix: it has to stay where it is.
        let name = strdup(prefix)
        callbacks.pointee.pUserData = UnsafeMutableRawPointer(name)
        callbacks.pointee.tell = { PluginFile.of($0).position }
        callbacks.pointee.seek = { PluginFile.of($0).seek($1, whence: $2) }
        callbacks.pointee.read = { PluginFile.of($0).read($1, size: $2, count: $3) }
        callbacks.pointee.eof = { PluginFile.of($0).isAtEnd ? 1 : 0 }
        callbacks.pointee.close = {
            if let handle = $0 { Unmanaged<PluginFile>.fromOpaque(handle).release() }
            return 0
        }
        complete(&callbacks.pointee)
        let code = VSIInstallPluginHandler(name, callbacks)
        VSIFreeFilesystemPluginCallbacksStruct(callbacks)
        precondition(code == 0, "GDAL does not take the file system \(prefix)")
    }

    /// Records where a read into one buffer would take its bytes from.
    private final class DryRead: Sendable {
        let buffer: Int
        let bytes = Mutex<Range<Int>?>(nil)

        init(into buffer: UnsafeMutableRawPointer?) { self.buffer = Int(bitPattern: buffer) }
    }
    @TaskLocal private static var dryRead: DryRead?

    /// Returns which bytes of a file `body` reads into a buffer, without fetching them. Other reads take
    /// place.
    package static func bytes(readInto buffer: UnsafeMutableRawPointer?, by body: () -> Void) -> Range<Int>? {
        let read = DryRead(into: buffer)
        $dryRead.withValue(read, operation: body)
        return read.bytes.withLock { $0 }
    }

    /// A retained pointer to this file for GDAL, which releases it when it closes the file.
    var handle: UnsafeMutableRawPointer { Unmanaged.passRetained(self).toOpaque() }

    static func of(_ handle: UnsafeMutableRawPointer?) -> PluginFile {
        guard let handle else { preconditionFailure("GDAL uses a file that it did not open") }
        return Unmanaged<PluginFile>.fromOpaque(handle).takeUnretainedValue()
    }

    func seek(_ offset: vsi_l_offset, whence: Int32) -> Int32 {
        isAtEnd = false
        switch whence {
        case SEEK_SET: position = offset
        case SEEK_CUR: position = position &+ offset
        case SEEK_END: position = vsi_l_offset(size) &+ offset
        default: return -1
        }
        return 0
    }

    /// Reads like `fread`, and returns the number of complete items.
    func read(_ buffer: UnsafeMutableRawPointer?, size itemSize: Int, count: Int) -> Int {
        let (wanted, overflows) = itemSize.multipliedReportingOverflow(by: count)
        guard let buffer, itemSize > 0, wanted > 0, !overflows, let offset = Int(exactly: position) else {
            return 0
        }
        if let dry = Self.dryRead, dry.buffer == Int(bitPattern: buffer), wanted <= size - offset {
            dry.bytes.withLock { $0 = offset..<offset + wanted }
            position += vsi_l_offset(wanted)
            return count
        }
        do {
            let read = try reading(
                min(offset, size), UnsafeMutableRawBufferPointer(start: buffer, count: wanted))
            if read < wanted { isAtEnd = true }
            position += vsi_l_offset(read)
            return read / itemSize
        } catch {
            Self.report(error)
            return 0
        }
    }

    /// Reports an error through GDAL's error handler on this thread.
    static func report(_ error: any Error) {
        ReadWatch.note(error)
        let number = (error as? RasterError)?.failure?.errorNumber ?? CPLErrorNum(CPLE_FileIO)
        String(describing: error).withCString { text in
            withVaList([text]) { CPLErrorV(CE_Failure, number, "%s", $0) }
        }
    }

}
