/// Decides whom a process dials of those that left their address in the folder, and finds those that live and
/// cannot be reached. Most files of processes that are not there are those of dead ones.
struct Acquaintances {
    /// Dialled of those that came just before this process, and of all the others.
    private static let nearest = 3
    private static let further = 1

    /// This process's name in the folder.
    let own: String
    private var last: [String: MeetingFolder.Member] = [:]
    private var changes: [String: Int] = [:]

    init(own: String) { self.own = own }

    /// The names to dial. Each process meets one that came before it, so that all meet.
    ///
    /// - Parameter met: nodes that the protocol knows, and dials itself.
    func strangers(among names: [String], met: Set<String>) -> [String] {
        let unknown = names.filter { $0 != own && !met.contains(MeetingFolder.node(in: $0)) }
        let near = unknown.filter { $0 < own }.suffix(Self.nearest)
        return Array(near) + unknown.filter { !near.contains($0) }.shuffled().prefix(Self.further)
    }

    /// Whether no process that is there came before this one.
    func isFirst(among names: [String], present: Set<String>) -> Bool {
        !names.contains { $0 < own && present.contains(MeetingFolder.node(in: $0)) }
    }

    /// Takes what a stranger's file says now.
    ///
    /// - Returns: true once, when the file has changed so often that its process surely cannot be reached.
    mutating func saw(_ member: MeetingFolder.Member, as name: String) -> Bool {
        guard let before = last.updateValue(member, forKey: name), before != member else { return false }
        changes[name, default: 0] += 1
        return changes[name] == 3
    }
}
