import Cluster

// Generates the random faults of `ScheduleKind.topology`. Machine 0 keeps its address and gets no firewall,
// because a cluster needs one seed that others can dial.

extension FaultGenerator {
    /// Adds one kind of fault, and each further kind with a probability of one quarter.
    mutating func topology() {
        guard nodes > 1 else { return }
        let first = chance.below(4)
        let hasFirewalls = first == 0 || chance.chance(0.25)
        if hasFirewalls { firewalls() }
        // A machine behind a firewall may have no way into the cluster but through machine 0.
        if first == 1 || chance.chance(0.25) { pathFaults(from: hasFirewalls ? 1 : 0) }
        if first == 2 || chance.chance(0.25) { slowLink() }
        if first == 3 || chance.chance(0.25) { add(moment(of: job()), .topology(.newAddress(others(1)[0]))) }
    }

    private mutating func firewalls() {
        let firewall = Firewall.allCases[chance.below(Firewall.allCases.count)]
        let (begin, end) = period()
        for index in others(1 + chance.below(6)) {
            add(begin, .topology(.firewall(index, firewall)))
            if let end { add(end, .topology(.firewall(index, nil))) }
        }
    }

    /// Spoils the paths between some machines from index `lowest` on. Half of them lead to the machine that
    /// receives a job.
    private mutating func pathFaults(from lowest: Int) {
        guard nodes - lowest > 1 else { return }
        for _ in 0..<1 + chance.below(2) {
            var ends = Array((lowest..<nodes).shuffled(using: &chance).prefix(2))
            if let receiver = jobs.first?.machine, (lowest..<nodes).contains(receiver), receiver != ends[1],
                chance.chance(0.5)
            {
                ends[0] = receiver
            }
            let fault = PathFault.allCases[chance.below(PathFault.allCases.count)]
            let (begin, end) = period()
            add(begin, .topology(.path(ends[0], ends[1], fault)))
            if let end { add(end, .topology(.path(ends[0], ends[1], nil))) }
        }
    }

    private mutating func slowLink() {
        let link = SlowLink(
            far: others(1 + chance.below(nodes / 2)),
            roundTrip: .milliseconds([20, 40, 100][chance.below(3)]),
            bytesPerSecond: [1_250_000, 4_000_000][chance.below(2)])
        let (begin, end) = period()
        add(begin, .topology(.slowLink(link)))
        if let end { add(end, .topology(.slowLink(nil))) }
    }

    /// Draws up to `count` machines other than machine 0, in ascending order.
    private mutating func others(_ count: Int) -> [Int] {
        (1..<nodes).shuffled(using: &chance).prefix(count).sorted()
    }

    /// Draws a period that begins with the run or during a job. Most periods last until all faults end.
    private mutating func period() -> (begin: Span, end: Span?) {
        let begin = chance.chance(0.5) ? Span.zero : moment(of: job())
        return (begin, chance.chance(0.3) ? begin + chance.span(from: .seconds(1), to: .seconds(60)) : nil)
    }
}
