/// The results that the request of a schedule reads. Each node learns them from its copy of the request.
public struct NameInputs: Equatable, Sendable {
    /// The request that this describes.
    public let request: Digest
    public let names: [String]
    /// The ids of jobs, or their first digits.
    public let jobs: [String]

    public init(request: Digest, names: [String], jobs: [String] = []) {
        self.request = request
        self.names = names
        self.jobs = jobs
    }

    /// Describes a cycle of names, whose last reads the first.
    static func refusal(of cycle: [String]) -> String {
        let path = cycle.count == 1 ? "" : " through " + cycle.dropFirst().joined(separator: ", ")
        return "the schedule \(cycle[0]) reads its own result\(path), and so would never be up to date; "
            + "submit it with another name or input"
    }
}

extension Node {
    /// Returns what the schedule of a name reads, or nil if it has none or its request is not here yet.
    public func inputs(ofName name: String) -> NameInputs? {
        nameLayer.inputs[name].flatMap { $0.request == names[name]?.schedule?.request ? $0 : nil }
    }

    /// Returns why a schedule cannot read these names, or nil if it can.
    public func refusal(toLet name: String, read inputs: [String]) -> String? {
        cycle(from: name, reading: inputs).map(NameInputs.refusal)
    }

    /// Returns the states of these names and of all that they read.
    ///
    /// - Parameter time: the cluster's time, in seconds since 1970.
    public func states(of wanted: [String], at time: Int) -> [String: NameState] {
        var states: [String: NameState] = [:]
        func state(of name: String) -> NameState? {
            if let known = states[name] { return known }
            guard let status = status(ofName: name) else { return nil }
            let reads = inputs(ofName: name)?.names ?? []
            let found =
                cycle(from: name, reading: reads).map { NameState(status, cycle: $0) }
                ?? NameState(
                    status, inputs: reads.map { ($0, state(of: $0)) }, at: time,
                    fault: membership.configuration.fault, period: period)
            states[name] = found
            return found
        }
        for name in wanted { _ = state(of: name) }
        return states
    }

    private func period(of schedule: Schedule, at time: Int) -> Range<Int> {
        calendarPeriod(schedule, time) ?? schedule.period(at: time)
    }

    /// Returns the names by which a name would read itself, beginning with that name.
    private func cycle(from name: String, reading first: [String]) -> [String]? {
        var visited: Set<String> = []
        func path(through reads: [String]) -> [String]? {
            if reads.contains(name) { return [] }
            for input in reads where visited.insert(input).inserted {
                if let rest = path(through: inputs(ofName: input)?.names ?? []) { return [input] + rest }
            }
            return nil
        }
        return path(through: first).map { [name] + $0 }
    }
}
