import API
import Foundation

extension NodeFacts {
    /// Averages over one minute; 0 where the system does not tell.
    static var machineLoad: Double {
        var loads = [0.0]
        return getloadavg(&loads, 1) == 1 ? (loads[0] * 100).rounded() / 100 : 0
    }

    /// Resident bytes of this process (proc(5), statm); 0 where the system does not tell.
    static var residentBytes: Int {
        guard let bytes = FileManager.default.contents(atPath: "/proc/self/statm") else { return 0 }
        let fields = String(decoding: bytes, as: UTF8.self).split(separator: " ")
        return fields.count > 1 ? (Int(fields[1]) ?? 0) * Int(sysconf(Int32(_SC_PAGESIZE))) : 0
    }
}
