import Cluster

extension ClusterNode {
    /// The team's database, by what all nodes that live say of it.
    public func shareState() async -> ShareState {
        var known: [ShareState] = []
        for member in await memberViews() where member.standing == .alive {
            // Who does not answer says nothing of it.
            guard let answer = try? await questions.facts(of: member.id) else {
                continue
            }
            if let state = answer.facts.shareState { known.append(state) }
            if answer.facts.share == true { return ShareState(.connected) }
            if answer.facts.share == false, answer.facts.shareState == nil { known.append(ShareState(.away)) }
        }
        return known.max { ($0.message ?? "").isEmpty && !($1.message ?? "").isEmpty } ?? ShareState(.none)
    }
}
