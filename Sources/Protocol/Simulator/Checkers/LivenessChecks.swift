import Cluster

// Checks that membership and cluster keys converge once the faults stop (L1 and L4 to L6 in Invariants.md).

extension Checks {
    /// Returns why the cluster has not converged, or nil if every node's view is correct.
    func divergence(_ world: World) -> (invariant: String, what: String)? {
        let running = admittedMachines(world)
        for machine in running where machine.node.membership.table.count(.alive) != running.count - 1 {
            return viewError(machine, running)
        }
        for machine in running {
            if let found = viewError(machine, running) { return found }
        }
        let keys = running.first?.node.membership.keys.table
        for machine in running where machine.node.membership.keys.table != keys {
            return ("L5", "nodes \(running[0].identity.id) and \(machine.identity.id) hold different keys")
        }
        return outdatedFinding(running).map { ("L1", $0) }
    }

    /// Returns the running machines that are neither banned nor locked out. Their views must agree.
    func admittedMachines(_ world: World) -> [Machine] {
        let all = world.machines.filter { $0.isRunning }
        // The usual case: with the same keys everywhere nobody is locked out.
        let keys = all.first?.node.membership.keys.table
        if bannedNodes.isEmpty, all.allSatisfy({ $0.node.membership.keys.table == keys }) { return all }
        let admitted = all.filter { !isLockedOut($0, all) }
        return admitted.filter { !isDenied($0, admitted) }
    }

    /// A ban counts only if an admitted node knows it: the node that received it may be dead or locked out.
    private func isDenied(_ machine: Machine, _ all: [Machine]) -> Bool {
        let id = machine.identity.id
        return bannedNodes.contains(id) && all.contains { $0.node.membership.keys.table.isDenied(id) }
    }

    /// Returns whether a node holds only keys that are retired, restricted to members, or unknown to the
    /// others. No protocol can admit it. This happens to a clone that slept through a key rotation, and to a
    /// node that was unknown during one, was removed, or was forgotten in a disk rollback.
    private func isLockedOut(_ machine: Machine, _ all: [Machine]) -> Bool {
        let ownKeys = machine.node.membership.keys.table.held
        let others = all.filter { other in
            other !== machine && !other.node.membership.keys.table.held.allSatisfy(ownKeys.contains)
        }
        let isUnknownToOthers = !others.contains { $0.node.membership.table[machine.identity.id] != nil }
        // Only the node that retires a key checks that its members have the new one. Other nodes that knew
        // this machine may learn of the retirement too late.
        let wasUnknownAtRetirement = ownKeys.contains {
            knownAtRetirement[$0]?.contains(machine.identity.id) == false
        }
        guard isUnknownToOthers || wasUnknownAtRetirement || !disturbedIdentities.isEmpty else {
            return false
        }
        let isAlone = !all.contains { $0 !== machine && haveCommonKey(machine, $0) }
        let isClonedOrRolledBack = disturbedIdentities.contains(machine.identity.number)
        return others.contains { other in
            let keys = other.node.membership.keys.table
            let neverMet = isUnknownToOthers && machine.node.membership.table[other.identity.id] == nil
            return ownKeys.allSatisfy { key in
                guard let state = keys[key]?.state else {
                    return wasUnknownAtRetirement || isAlone && (isClonedOrRolledBack || neverMet)
                }
                return state == .retired || (isUnknownToOthers && state == .narrowed)
            }
        }
    }

    private func haveCommonKey(_ a: Machine, _ b: Machine) -> Bool {
        let theirs = b.node.membership.keys.table.held
        return a.node.membership.keys.table.held.contains { theirs.contains($0) }
    }

    private func viewError(_ machine: Machine, _ running: [Machine]) -> (invariant: String, what: String)? {
        func who() -> String { "node \(machine.identity.id)" }
        let table = machine.node.membership.table
        for other in running where other !== machine {
            if other.identity.id == machine.identity.id {
                return ("L1", "\(who()) runs twice, on machines \(machine.index) and \(other.index)")
            }
            guard let row = table[other.identity.id] else {
                let keys = haveCommonKey(machine, other) ? "" : " and has no key in common with it"
                return (keys.isEmpty ? "L6" : "L5", "\(who()) does not know \(other.identity.id)\(keys)")
            }
            switch row.status {
            case .alive: break
            case .suspect: return ("L4", "\(who()) still suspects \(row.id), which runs")
            case .dead where !haveCommonKey(machine, other):
                return ("L5", "\(who()) and \(row.id) have no key in common")
            case .dead: return ("L6", "\(who()) holds \(row.id) dead, which runs")
            case .left: return ("L1", "\(who()) believes that \(row.id) left, which runs")
            }
            if row.start != other.start { return ("L1", "\(who()) knows \(row.id) by an earlier start") }
        }
        for row in table.rows where row.status.isPresent {
            if !running.contains(where: { $0.identity.id == row.id }) {
                return ("L1", "\(who()) holds \(row.id) \(row.status), which does not run")
            }
        }
        return nil
    }
}
