/// Chooses which other processes of `run --together` to connect to, and detects any that are alive but
/// unreachable. Each process leaves an address file in a shared folder. Most files of unconnected processes
/// are left over from dead ones.
struct PeerDiscovery {
    /// The number of peers to dial among the processes that started just before this one, and among the rest.
    private static let predecessorCount = 3
    private static let randomCount = 1

    /// This process's name in the folder.
    let localName: String
    private var lastContents: [String: RendezvousFolder.Member] = [:]
    private var changeCounts: [String: Int] = [:]

    init(localName: String) { self.localName = localName }

    /// Returns the names to dial. Each process connects to an earlier one, so that all end up connected.
    ///
    /// - Parameter met: the nodes that the cluster protocol already knows, and connects to by itself.
    func peersToDial(among names: [String], met: Set<String>) -> [String] {
        let unknown = names.filter { $0 != localName && !met.contains(RendezvousFolder.node(in: $0)) }
        let predecessors = unknown.filter { $0 < localName }.suffix(Self.predecessorCount)
        return Array(predecessors)
            + unknown.filter { !predecessors.contains($0) }.shuffled().prefix(Self.randomCount)
    }

    /// Returns whether this process started before all connected ones.
    func isFirst(among names: [String], present: Set<String>) -> Bool {
        !names.contains { $0 < localName && present.contains(RendezvousFolder.node(in: $0)) }
    }

    /// Records the current content of an unconnected process's file.
    ///
    /// - Returns: true once, when the file has changed often enough to show that its process is alive.
    mutating func observe(_ member: RendezvousFolder.Member, as name: String) -> Bool {
        guard let before = lastContents.updateValue(member, forKey: name), before != member else {
            return false
        }
        changeCounts[name, default: 0] += 1
        return changeCounts[name] == 3
    }
}
