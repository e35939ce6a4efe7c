public import Basics
import CDispatch
import CGDAL
import Foundation

// Detects failed reads that throw no error, from GDAL's messages and from `errno`.

extension ReadWatch {
    /// Records an error from GDAL, or its warning about metadata that it could not read.
    static func noteGDALMessage(_ kind: CPLErr, _ message: UnsafePointer<CChar>?) {
        guard let watch = current, let file = watch.file, let message else { return }
        let text = Location.restoringPaths(in: String(cString: message))
        let failure = text.contains("IO error during reading") ? ReadFailure.damaged : nil
        guard kind.rawValue >= CE_Failure.rawValue || failure != nil else { return }
        let reason =
            text.asReason(about: file.path)
        let error = RasterError("cannot read \(file.address.onOneLine): \(reason); try again", failure)
        watch.add(Fault(error: error, file: file, isThrown: false))
    }

    /// Records a disk failure if `errno` indicates one after a call on a local path.
    static func noteSystemError(at path: String, code: Int32 = errno) {
        guard current != nil, !Location(path).isAtServer, let error = RasterError(code: code, at: path)
        else { return }
        note(error)
    }

    /// Records whether a file has sidecar files, whose read errors GDAL would not report.
    package static func noteSideCars(of path: String, endings: [String]) {
        guard let watch = current, !watch.mayMissFailures, !Location(path).isVirtual else { return }
        let stem = (path as NSString).deletingPathExtension
        let names = endings.map { ([".aux.xml", ".msk", ".ovr"].contains($0) ? path : stem) + $0 }
        guard names.contains(where: { access($0, F_OK) == 0 }) else { return }
        watch.noteUnmonitoredRead()
    }
}

extension ReadWatch.Fault {
    /// Reads the whole file and returns the disk's I/O error, if any. GDAL reports those as corruption.
    public var diskError: RasterError? {
        guard error.failure == nil || error.failure == .damaged, let file,
            let path = Location(fileOf: file.path).localFile
        else { return nil }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return RasterError(code: errno, at: path) }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: 1 << 17)
        var status = stat()
        var done = 0
        while fstat(descriptor, &status) == 0, done < status.st_size {
            let count = read(descriptor, &buffer, 1 << 17)
            guard count > 0 else { return count < 0 ? RasterError(code: errno, at: path) : nil }
            done += count
        }
        return nil
    }
}

extension RasterError {
    /// Describes a failure of the disk or the system. Returns nil if `code` concerns only the file.
    fileprivate init?(code: Int32, at path: String) {
        guard [EIO, ESTALE, EMFILE, ENFILE, ENOMEM, ETIMEDOUT, EHOSTDOWN, ENOTCONN].contains(code) else {
            return nil
        }
        self.init(
            "cannot read \(path.onOneLine): \(String(cString: strerror(code))); check its disk",
            .unreachable)
    }
}
