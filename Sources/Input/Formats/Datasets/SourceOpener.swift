import Basics
public import Files
import Foundation
public import Requests
import Synchronization

/// Decides how this process reaches a source file: locally, on another node, or by a signed URL. Planning and
/// rendering, also in a node's child process, rely on it alone.
public protocol SourceOpener: Sendable {
    /// Returns a currently valid access to a file. It may block on a disk or a signing service.
    ///
    /// - Parameter former: a refused or expiring access to renew. It is returned again if there is no other.
    /// - Throws: an error for the user when the file cannot be reached.
    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess
}

extension SourceOpener {
    /// Returns a currently valid access to a file.
    public func access(to file: SourceFile) throws -> SourceAccess { try access(to: file, insteadOf: nil) }

    /// Whether a file is read from another node. Errors are left for the file's reader to report.
    public func isOnPeer(_ file: SourceFile) -> Bool {
        guard Location(fileOf: file.address).isOnDisk, case .peer = try? access(to: file).way else {
            return false
        }
        return true
    }

    /// Opens a raster. If the server denies access, it retries once with renewed credentials.
    ///
    /// - Throws: `RasterError` when it cannot be opened.
    public func open(_ file: SourceFile) throws -> Dataset {
        let access = try access(to: file)
        file.dropStaleCache(at: access.path)
        let mark = ReadWatch.faultCount
        do {
            return try Dataset(opening: access)
        } catch let error as RasterError where error.failure?.isRefusal == true {
            let fresh = try self.access(to: file, insteadOf: access)
            guard fresh != access else { throw error }
            ReadWatch.discardFaults(since: mark)
            return try Dataset(opening: fresh)
        }
    }

    /// Opens a raster, and checks it against the plan.
    ///
    /// - Throws: `RasterError` also when it has changed since planning.
    package func open(planned file: SourceFile) throws -> Dataset { try open(file).checked(as: file) }
}

/// The locations of a plan's files, as the planner found them. An unlisted file is read at its address.
public struct SourceLocations: SourceOpener, Codable, Hashable {
    /// The node that provides each file, by the file's address.
    public var disks: [String: PeerDisk]
    /// Paths with the signatures that the user or an item gave, by the addresses without them.
    public var signed: [String: String]

    public init(disks: [String: PeerDisk] = [:], signed: [String: String] = [:]) {
        self.disks = disks
        self.signed = signed
    }

    /// Returns the access that the planner found, which cannot be renewed.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) -> SourceAccess {
        if let disk = disks[file.address] { return SourceAccess(file.address, by: .peer(disk)) }
        return SourceAccess(file.address, by: signedPath(file.address).map { .signed($0) } ?? .direct)
    }

    /// Records the signature of a path, if it has one.
    ///
    /// - Returns: the file's own address, without a signature.
    public mutating func take(_ path: String) -> String {
        let address = SourceFile(address: path).address
        guard address != path else { return path }
        if let part = SubdatasetName(path) {
            _ = take(part.file)
        } else if let archive = Location(path).archive {
            _ = take(archive)
        } else {
            signed[address] = path
        }
        return address
    }

    /// The path of a file that has a signature, or lies in an archive that has one.
    private func signedPath(_ address: String) -> String? {
        guard !signed.isEmpty else { return nil }
        if let path = signed[address] { return path }
        if let part = SubdatasetName(address) { return signedPath(part.file).map(part.moved) }
        guard let archive = Location(address).archive, let path = signed[archive],
            let archiveRange = address.firstRange(of: archive)
        else { return nil }
        // GDAL can find the end of a signed archive URL only if the URL is enclosed in braces.
        let member = address[archiveRange.upperBound...].drop { $0 == "}" }
        return Location(path).opened(as: Location(address).fileSystem, inBraces: true).path + member
    }
}

/// Asks another opener once for each file, however many threads read it, and again when an access was refused
/// or is about to expire.
public final class CachingSourceOpener: SourceOpener {
    private let opener: any SourceOpener
    private let known = Mutex<[String: SourceAccess]>([:])

    public init(_ opener: any SourceOpener) { self.opener = opener }

    /// Returns the cached access, unless it is `former` or about to expire.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        let found = known.withLock { $0[file.address] }
        // Another thread may have renewed the access meanwhile.
        if let found, found != former, !found.isExpiring { return found }
        let fresh = try opener.access(to: file, insteadOf: former ?? found)
        known.withLock { $0[file.address] = fresh }
        return fresh
    }
}
