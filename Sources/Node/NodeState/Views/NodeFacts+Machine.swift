package import API
import Foundation
import Threads

/// Measures the machine's load and the hung reads for a node's status report.
extension NodeFacts {
    /// The one-minute load average, or 0 if it is unavailable.
    package static var machineLoad: Double {
        var loads = [0.0]
        return getloadavg(&loads, 1) == 1 ? (loads[0] * 100).rounded() / 100 : 0
    }

    /// The sources whose reads hang in this process, the oldest first.
    package static var hungSources: [HungRead] {
        var sources: [HungRead] = []
        for (source, age) in HungReads.now.reads {
            if let known = sources.firstIndex(where: { $0.source == source }) {
                sources[known].threads += 1
            } else if sources.count < 32 {
                sources.append(HungRead(source: source, seconds: Int(age.components.seconds)))
            }
        }
        return sources
    }
}
