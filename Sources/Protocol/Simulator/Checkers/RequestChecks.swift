import Cluster

// Checks that user requests, such as cancelling a job, are answered even when other nodes fail.

extension Checks {
    /// A node that stays up must answer within half a minute, if only with an error (L3 in Invariants.md).
    /// The check fails after 40 s.
    func checkRequests(_ world: World) {
        for (_, asked) in world.requests.open.sorted(by: { $0.key < $1.key }) {
            let machine = world.machines[asked.machine]
            guard machine.isRunning, machine.generation == asked.generation, !machine.isLeaving else {
                continue
            }
            let since = max(asked.at, machine.stalledUntil)
            if world.time - since > 40_000_000_000 {
                fail("L3", "node \(machine.identity.id) never answered a user's request", world.time)
            }
        }
    }
}
