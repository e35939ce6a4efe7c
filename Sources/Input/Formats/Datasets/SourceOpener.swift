import Foundation
public import Mosaic
import Synchronization

/// Says how this process reads a file. Planning, rendering and the child process that renders for a node ask
/// it, and nothing else decides where a file's bytes come from.
public protocol SourceOpener: Sendable {
    /// The way to a file now. Called on threads that may wait: it may look at disks, or ask a service.
    ///
    /// - Parameter former: an access that was refused or is about to end, and is to be made anew; who has no
    ///   other gives the same again.
    /// - Throws: a sentence when there is no way.
    func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess
}

extension SourceOpener {
    /// The way to a file now.
    public func access(to file: SourceFile) throws -> SourceAccess { try access(to: file, insteadOf: nil) }

    /// Whether a file is read from another node. If there is no way to it, its reader says why.
    public func isOnPeer(_ file: SourceFile) -> Bool {
        guard PeerAddress.isOnDisk(file.address), case .peer = try? access(to: file).way else { return false }
        return true
    }

    /// Opens a raster, once more when its server refuses an access that can be made anew.
    ///
    /// - Throws: `RasterError` when it cannot be opened.
    public func open(_ file: SourceFile) throws -> Dataset {
        let access = try access(to: file)
        file.forgetFormer(at: access.path)
        let mark = ReadWatch.mark
        do {
            return try Dataset(opening: access)
        } catch let error as RasterError where error.failure?.isRefusal == true {
            let fresh = try self.access(to: file, insteadOf: access)
            guard fresh != access else { throw error }
            ReadWatch.retry(since: mark)
            return try Dataset(opening: fresh)
        }
    }

    /// The same for a file of a plan.
    ///
    /// - Throws: `RasterError` also when it is not the planned one any more.
    func open(planned file: SourceFile) throws -> Dataset { try open(file).checked(as: file) }
}

/// Where the files of a plan are, as planning found out. Whoever has it reads them there; a file that is
/// missing in it is read at its address.
public struct SourceLocations: SourceOpener, Codable, Hashable {
    /// On whose disks files lie, by their addresses.
    public var disks: [String: PeerDisk]
    /// Paths with the signatures that the user or an item gave, by the addresses without them.
    public var signed: [String: String]

    public init(disks: [String: PeerDisk] = [:], signed: [String: String] = [:]) {
        (self.disks, self.signed) = (disks, signed)
    }

    /// The way that planning found; there is no other.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) -> SourceAccess {
        if let disk = disks[file.address] { return SourceAccess(file.address, by: .peer(disk)) }
        return SourceAccess(file.address, by: signedPath(file.address).map { .signed($0) } ?? .direct)
    }

    /// Takes down a path as it was written.
    ///
    /// - Returns: the file's own address, without a signature.
    public mutating func take(_ path: String) -> String {
        let address = SourceFile(address: path).address
        guard address != path else { return path }
        if let part = SubdatasetName(path) {
            _ = take(part.file)
        } else if let archive = PeerAddress.archive(path) {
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
        guard let archive = PeerAddress.archive(address), let path = signed[archive],
            let place = address.firstRange(of: archive)
        else { return nil }
        // GDAL tells the end of such an archive's address by braces alone.
        let member = address[place.upperBound...].drop { $0 == "}" }
        return "\(address.prefix("/vsizip/".count)){\(path)}\(member)"
    }
}

/// Asks another opener once for each file, however many threads read it, and again when an access was refused
/// or is about to end.
public final class RememberedAccesses: SourceOpener {
    private let opener: any SourceOpener
    private let known = Mutex<[String: SourceAccess]>([:])

    public init(_ opener: any SourceOpener) { self.opener = opener }

    /// The way that was found before, unless it is `former` or about to end.
    public func access(to file: SourceFile, insteadOf former: SourceAccess?) throws -> SourceAccess {
        let found = known.withLock { $0[file.address] }
        // Another thread may have had it made anew meanwhile.
        if let found, found != former, !found.isEnding { return found }
        let fresh = try opener.access(to: file, insteadOf: former ?? found)
        known.withLock { $0[file.address] = fresh }
        return fresh
    }
}
