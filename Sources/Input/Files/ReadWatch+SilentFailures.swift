import CGDAL
import Foundation

// The signs of failed reads that nobody throws.

extension ReadWatch {
    /// GDAL reports something. It only warns of a server that does not tell whether it has a file, and of
    /// metadata that it could not read.
    static func heard(_ kind: CPLErr, _ words: UnsafePointer<CChar>?) {
        guard let watch = current, let file = watch.file, let words else { return }
        let text = PeerAddress.named(String(cString: words))
        let failure = ReadFailure(warning: text)
        guard kind.rawValue >= CE_Failure.rawValue || failure != nil else { return }
        let reason =
            failure == .unreachable
            ? "its server does not answer, or is busy" : text.asReason(about: file.path)
        let error = RasterError("cannot read \(file.address.onOneLine): \(reason); try again", failure)
        watch.add(Fault(error: error, file: file, isThrown: false))
    }

    /// A call about a path on this machine's disk has just set `errno`.
    static func noteSystemError(at path: String, code: Int32 = errno) {
        guard current != nil, !ServerRange.isAtServer(path), let error = RasterError(code: code, at: path)
        else { return }
        note(error)
    }

    /// GDAL is about to open a file, and reads those beside it that have these endings.
    package static func noteSideCars(of path: String, endings: [String]) {
        guard let watch = current, !watch.isBlind, !path.hasPrefix("/vsi") else { return }
        let stem = (path as NSString).deletingPathExtension
        let names = endings.map { ([".aux.xml", ".msk", ".ovr"].contains($0) ? path : stem) + $0 }
        guard names.contains(where: { access($0, F_OK) == 0 }) else { return }
        watch.noteBlindness()
    }
}

extension ReadWatch.Fault {
    /// The error of a disk that fails while the file is read through. GDAL tells that as damage.
    public var diskError: RasterError? {
        guard error.failure == nil || error.failure == .damaged, let file,
            let path = PeerAddress.file(file.path)
        else { return nil }
        let descriptor = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard descriptor >= 0 else { return RasterError(code: errno, at: path) }
        defer { close(descriptor) }
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        var (facts, done) = (stat(), 0)
        while fstat(descriptor, &facts) == 0, done < facts.st_size {
            let count = read(descriptor, &buffer, 1 << 20)
            guard count > 0 else { return count < 0 ? RasterError(code: errno, at: path) : nil }
            done += count
        }
        return nil
    }
}

extension RasterError {
    /// The error of a disk or a system that fails now; nil for an `errno` that says something of the file.
    fileprivate init?(code: Int32, at path: String) {
        guard [EIO, ESTALE, EMFILE, ENFILE, ENOMEM, ETIMEDOUT, EHOSTDOWN, ENOTCONN].contains(code) else {
            return nil
        }
        self.init(
            "cannot read \(path.onOneLine): \(String(cString: strerror(code))); check its disk",
            .unreachable)
    }
}
