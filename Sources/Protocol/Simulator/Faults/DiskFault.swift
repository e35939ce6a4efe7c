import Cluster

/// A fault of one of a machine's folders that leaves its process alive.
public enum DiskFault: String, CaseIterable, Sendable {
    /// Reads and writes return errors.
    case failing
    /// Writes return errors.
    case readOnly
    /// Writes return only when the fault ends, and reads time out.
    case hung
    /// The folder of mosaics is unmounted until the fault ends. A cache is deleted for good.
    case missing

    /// The state that the node announces once it has noticed the fault.
    var state: DiskState {
        switch self {
        case .failing, .readOnly: .failing
        case .hung: .hung
        case .missing: .missing
        }
    }
}
