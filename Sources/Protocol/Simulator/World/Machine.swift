import Cluster

/// A simulated host with a disk, a clock, a processor that may stall, and at most one node process.
final class Machine {
    let index: Int
    private(set) var address: Address
    private var addressChanges = 0
    /// The node key on the disk. A cloned machine has the same one.
    var identity: Identity
    var disk: VirtualDisk
    var hostIsUp = true

    /// The protocol state of the process, valid while `isRunning`.
    var node: Node
    var isRunning = false
    /// Counts process starts, so that events for an earlier process do not reach a later one.
    var generation = 0
    var start = StartID(bits: 0)
    /// The cluster keys that encrypt and decrypt the machine's datagrams.
    var keys: KeyTable
    /// Whether the process was told to shut down, which exempts it from liveness checks.
    var isLeaving = false
    /// Whether an empty machine replaces this one once it is drained.
    var isReplaced = false
    /// Whether the node is a guest: a temporary worker that only renders tasks.
    var isGuest = false

    /// Local clock = offset + true time × (1 + drift).
    var clockOffset: Int64 = 0
    var drift = 0.0
    var stalledUntil: Int64 = 0
    var backlog: [Input] = []
    /// The CPU scheduling state, used if `StepCosts` are given.
    var turn = Turn()
    /// The disk writes in progress, by ticket.
    var pendingWrites: [UInt64: DurableFact] = [:]
    /// The time of the next timer event, or `.max` if none is scheduled.
    var timerDueAt: Int64 = .max
    var links: [NodeID: Int] = [:]
    /// The job data on the disk.
    var work = WorkDisk()
    /// The faults of the folders, and those that the running process has noticed.
    var diskFaults: [DiskFolder: DiskFault] = [:]
    var noticedDiskFaults: [DiskFolder: DiskFault] = [:]
    /// Identifies the folder of mosaics, which no simulated machine shares.
    var folderID: UInt64 { SeededGenerator.scramble(identity.id.short ^ UInt64(index)) }
    /// The job data in the disk's snapshot.
    var workSnapshot: WorkDisk?
    /// The version of the rendering engine.
    var engine = 1
    /// The protocol number that the node states. The others refuse it if it is too low.
    var protocolNumber = Release.currentProtocol
    /// The free space that it reports.
    var freeBytes = Int.max
    var memory = Int.max
    /// What is added to the clock's origin when the next process starts.
    var clockJump: Int64 = 0
    /// Seconds that a task of one second takes here: 1 / speed.
    var secondsPerCost = 1.0
    /// The tasks and other work in progress.
    var executor = VirtualExecutor(cores: 2)
    /// The number of the node's grants that `JobMeter` has recorded.
    var recordedGrants = 0

    var datagramBytes = 0
    var frameBytes = 0
    /// The process is killed after this many more effects.
    var killAfterEffects: Int?
    /// Whether the machine was ever stalled or cut off, so that declaring it dead is no false positive.
    var wasDisturbed = false

    /// A key pair, as far as the simulation needs one.
    struct Identity: Equatable {
        let number: Int
        let id: NodeID
        /// The private key that signs the node's records.
        let secret: UInt64
    }

    init(index: Int, identity: Identity, keys: KeyTable, node: Node) {
        self.index = index
        self.identity = identity
        self.keys = keys
        self.node = node
        address = Machine.address(of: index)
        disk = VirtualDisk(keys: keys)
    }

    /// The cluster key with which every machine begins.
    static let firstKey = KeyID(bits: 1)

    static func address(of index: Int) -> Address { Address("n\(index)") }

    /// Gives the machine an address that no machine has had.
    func changeAddress() {
        addressChanges += 1
        address = Address("n\(index).\(addressChanges)")
    }

    /// The machine that has or had an address; nil for any other address.
    @inline(__always)
    static func index(of address: Address) -> Int? {
        var number = 0
        var first = true
        for unit in address.text.utf8 {
            if first {
                guard unit == UInt8(ascii: "n") else { return nil }
                first = false
            } else if unit == UInt8(ascii: ".") {
                break
            } else {
                number = number * 10 + Int(unit) - 48
            }
        }
        return first ? nil : number
    }

    /// Converts the simulation's true time to this machine's clock.
    func localTime(_ time: Int64) -> Instant {
        if drift == 0 { return Instant(nanoseconds: clockOffset + time) }
        return Instant(nanoseconds: clockOffset + time + Int64(Double(time) * drift))
    }

    func jobTime(_ time: Int64) -> Instant { node.jobTime(at: localTime(time)) }

    /// The true time at which the local clock shows `instant`, rounded up.
    func trueTime(_ instant: Instant) -> Int64 {
        let since = instant.nanoseconds - clockOffset
        if drift == 0 { return since }
        var time = Int64(Double(since) / (1 + drift))
        while localTime(time) < instant {
            time += 1 + (instant.nanoseconds - localTime(time).nanoseconds) / 2
        }
        return time
    }

    /// Signs a claim: eight bytes that depend on the secret.
    func sign(_ claim: AliveClaim) -> AliveRecord {
        AliveRecord(claim: claim, sealed: Machine.seal(claim, secret: identity.secret))
    }

    static func seal(_ claim: AliveClaim, secret: UInt64) -> [UInt8] {
        var state = SeededGenerator.scramble(secret ^ claim.id.short)
        state = SeededGenerator.scramble(state ^ claim.start.bits)
        state = SeededGenerator.scramble(state ^ claim.version.bits)
        return (0..<8).map { UInt8(truncatingIfNeeded: state >> ($0 * 8)) }
    }
}
