import Cluster

/// Drops or duplicates the kinds of messages that a fault of the simulation has selected.
extension World {
    /// Removes dropped gossip from a datagram, and returns it with the number of times to send it.
    func applyMessageFaults(_ datagram: Datagram) -> (Datagram, copies: Int) {
        var datagram = datagram
        datagram.rumours.removeAll { messageFaults[MessageKind($0)] == .dropped }
        let isDoubled = datagram.rumours.contains { messageFaults[MessageKind($0)] == .doubled }
        return (datagram, max(isDoubled ? 2 : 0, copies(of: MessageKind(datagram.message))))
    }

    /// Returns the number of times to send a frame.
    func copies(of frame: Frame) -> Int {
        let frameCopies = copies(of: MessageKind(frame))
        guard frameCopies == 1, case .packet(let message, _) = frame else { return frameCopies }
        return copies(of: MessageKind(message))
    }

    private func copies(of kind: MessageKind) -> Int {
        switch messageFaults[kind] {
        case .dropped: 0
        case .doubled: 2
        case nil: 1
        }
    }
}
