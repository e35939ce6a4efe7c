import Cluster

/// A simulated disk with a node's persistent membership state. It can fill up, lose an interrupted write, or
/// be rolled back to a snapshot (`ScheduleKind.disks`).
struct VirtualDisk {
    /// The duration of a write. If the process is killed meanwhile, the old value stays.
    static let writeSpan = Span.milliseconds(2)
    /// The measured speed of copying a large file with fsync.
    static let bytesPerSecond = 500e6

    private(set) var epoch: UInt32 = 0
    private(set) var peers: [NodeID: AliveRecord] = [:]
    private(set) var keys: KeyTable
    var isFull = false
    /// Whether writes fail for another reason than a lack of space.
    var isFaulty = false
    /// A snapshot of the disk, like that of a virtual machine.
    private var snapshot: (epoch: UInt32, peers: [NodeID: AliveRecord], keys: KeyTable)?

    init(keys: KeyTable) { self.keys = keys }

    /// Writes a value atomically, or returns false if the disk is full or faulty.
    mutating func write(_ fact: DurableFact) -> Bool {
        if isFull || isFaulty { return false }
        switch fact {
        case .epoch(let number): epoch = number
        case .keys(let table): keys = table
        case .gone(let id): peers[id] = nil
        case .peer(let record):
            if peers.count < 64 || peers[record.id] != nil { peers[record.id] = record }
        }
        return true
    }

    mutating func takeSnapshot() { snapshot = (epoch, peers, keys) }

    /// Restores the snapshot, or returns false if there is none.
    mutating func rollBack() -> Bool {
        guard let snapshot else { return false }
        (epoch, peers, keys) = snapshot
        return true
    }

    /// What a process reads when it starts.
    var content: Persisted {
        Persisted(epoch: epoch, peers: peers.values.sorted { $0.id < $1.id }, keys: keys)
    }
}
