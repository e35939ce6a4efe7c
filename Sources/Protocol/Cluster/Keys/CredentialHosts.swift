/// The servers that admins' jobs have named, and to which nodes therefore send their HTTP credentials
/// (LinksAndKeys.md, Keys).
public struct CredentialHosts: Equatable, Sendable {
    /// The number of hosts that can be named, including removed ones.
    public static let maxCount = 500
    /// The bytes of a host with its scheme and port.
    public static let maxBytes = 280

    /// Counts how often each host was added or removed, so an odd count means that it is listed.
    public private(set) var changes: [String: UInt32]

    public init(changes: [String: UInt32] = [:]) { self.changes = changes }

    /// The hosts that are listed now, sorted.
    public var listed: [String] { changes.filter { $0.value % 2 == 1 }.keys.sorted() }

    var isPlausible: Bool {
        changes.count <= Self.maxCount
            && changes.allSatisfy { $0.utf8.count <= Self.maxBytes && $1 < 1 << 30 }
    }

    /// A hash of all changes, which is zero without hosts.
    var digest: UInt64 {
        changes.reduce(0) { sum, entry in
            sum
                &+ entry.key.utf8.reduce(SeededGenerator.scramble(UInt64(entry.value))) {
                    SeededGenerator.scramble($0 ^ UInt64($1))
                }
        }
    }

    /// Keeps the higher count of each host. Beyond the limit, all nodes drop the same hosts.
    public mutating func unite(_ other: CredentialHosts) {
        changes.merge(other.changes.filter { $0.key.utf8.count <= Self.maxBytes }, uniquingKeysWith: max)
        for host in changes.keys.sorted().dropFirst(Self.maxCount) { changes[host] = nil }
    }

    /// Lists further hosts, as far as the limits allow.
    mutating func add(_ hosts: [String]) {
        for host in hosts
        where host.utf8.count <= Self.maxBytes && (changes[host] != nil || changes.count < Self.maxCount) {
            // Setting the lowest bit raises an even count by one, and leaves a listed host as it is.
            changes[host, default: 0] |= 1
        }
    }

    mutating func remove(_ host: String) throws(KeyRefusal) {
        guard let count = changes[host] else { throw .unknownHost(host) }
        changes[host] = count + count % 2
    }
}

extension Node {
    /// Returns whether a job was submitted with the nodes' own token, or by a person who is an admin now.
    public func isOfAdmin(_ job: JobID) -> Bool {
        guard let header = jobs?.jobTable[job], !header.isDeleted, header.origin == nil else { return false }
        let tokens = membership.keys.table.tokens.filter { $0.name == header.owner && !$0.isRevoked }
        return header.owner.isEmpty || !tokens.isEmpty && tokens.allSatisfy { $0.role == .admin }
    }
}
