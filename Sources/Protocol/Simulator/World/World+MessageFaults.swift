import Cluster

extension World {
    /// What is left of a datagram, and how many of it go out. Its rumours are kinds of their own.
    func spoil(_ datagram: Datagram) -> (Datagram, copies: Int) {
        var datagram = datagram
        datagram.rumours.removeAll { spoiled[MessageKind($0)] == .dropped }
        let isDoubled = datagram.rumours.contains { spoiled[MessageKind($0)] == .doubled }
        return (datagram, max(isDoubled ? 2 : 0, copies(of: MessageKind(datagram.message))))
    }

    /// How often a frame goes out.
    func copies(of frame: Frame) -> Int {
        let own = copies(of: MessageKind(frame))
        guard own == 1, case .packet(let message, _) = frame else { return own }
        return copies(of: MessageKind(message))
    }

    private func copies(of kind: MessageKind) -> Int {
        switch spoiled[kind] {
        case .dropped: 0
        case .doubled: 2
        case nil: 1
        }
    }
}
