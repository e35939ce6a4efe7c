import Cluster

/// Decides the state of one folder from its probes and from failed operations (Replicas.md, Disks).
///
/// Time is counted in ticks of a second, so that a pause of the whole process is not taken for a hung disk.
struct FolderHealth: Equatable {
    static let probeInterval = 5
    /// A folder that has passed `steadyProbes` probes in a row is probed this much less often.
    static let steadyFactor = 4
    private static let steadyProbes = 6
    /// A probe may wait this long behind the large writes of a busy disk.
    static let hangTimeout = 20
    /// A disk that has failed a real operation counts as failing for this long, even if the probes succeed.
    static let failureHold = 30
    /// A disk counts as full for this long after a quota was exceeded. Its free space does not show a quota.
    static let quotaHold = 120

    private(set) var state = DiskState.ok
    /// The number of failed operations since the folder was last ok.
    private(set) var failures = 0
    /// The age of the running probe, or nil if none runs.
    private var probeAge: Int?
    private var ticksToProbe = 0
    private var ticksOnHold = 0
    private var passedProbes = 0

    /// The ticks that may pass together, because nothing happens before the last of them.
    var ticksToNextEvent: Int { state == .ok && probeAge == nil ? max(1, ticksToProbe) : 1 }

    /// Lets a tick pass, and returns whether a probe must begin.
    ///
    /// - Parameter probesWhenOK: false if a folder is probed only to see it recover.
    mutating func tick(probesWhenOK: Bool) -> Bool {
        ticksOnHold = max(0, ticksOnHold - 1)
        if let age = probeAge {
            probeAge = age + 1
            if age + 1 >= Self.hangTimeout { state = .hung }
            return false
        }
        ticksToProbe -= 1
        return ticksToProbe <= 0 && (probesWhenOK || state != .ok) && beginProbe()
    }

    /// Returns whether a probe must begin, which is the case unless one is running.
    mutating func beginProbe() -> Bool {
        guard probeAge == nil else { return false }
        probeAge = 0
        return true
    }

    mutating func probed(_ found: DiskState) {
        probeAge = nil
        passedProbes = found == .ok && state == .ok ? passedProbes + 1 : 0
        ticksToProbe = Self.probeInterval * (passedProbes < Self.steadyProbes ? 1 : Self.steadyFactor)
        guard found != .ok || ticksOnHold == 0 || state == .hung || state == .missing else { return }
        state = found
        if found == .ok { failures = 0 }
    }

    /// Records a failed operation. It does not hide a worse state that a probe has found.
    mutating func failed(_ found: DiskState, isOverQuota: Bool = false) {
        failures += 1
        ticksToProbe = min(ticksToProbe, Self.probeInterval)
        guard state.keepsData || state == found else { return }
        state = found
        let hold = isOverQuota ? Self.quotaHold : found == .failing ? Self.failureHold : Self.probeInterval
        ticksOnHold = max(ticksOnHold, hold)
    }
}
