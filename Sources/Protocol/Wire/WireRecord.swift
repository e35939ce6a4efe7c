public import Cluster

// Encodes and decodes alive records, the signed statements (claims) with which nodes announce themselves.
// They alone do not use Protocol Buffers, because a signature needs a canonical encoding. Nodes relay the
// bytes unchanged, so an older node passes on fields that it does not know. The layout, in bytes, is:
//
// - record: public key 32, signature 64, claim
// - claim: format 1, id 8, start 8, epoch 4, incarnation 4, length 1, address, count 1, key ids 4 each, flags
//   1; with an engine: fingerprint 32, slots 4, memory 8; length 1, name; with scene roots: count 1, hashes 4
//   each; then optional parts in this order, each after its letter:
//   - P, for partitions: free bytes 8
//   - Y, for Python: fingerprint 8
//   - D, for disks: one byte each for cache, mosaics and journal, folder id 8
//   - L, for connection limits: count 1, each with host 4 and limit 2
//   - N, for reachability: flags 1, count 1, and for each undialable peer its id 8 and the obstacle 1
//   - V: the protocol number 1
//   - C, for crash marks: count 1, each with inputs 4 and deaths 1
//
// Numbers are big endian. Flags: 1 an engine follows, 2 it takes work, 4 it is newer than release 0.3.0, 8 it
// is being drained, 16 scene roots follow, 32 it is a guest, 64 it knows what guests are, 128 it keeps old
// jobs. Flags 4, 64 and 128 are always written and never read. Key ids ascend. Flags of reachability: 1 the
// address is observed, 2 the node is dial-only, 4 the list is incomplete.

extension AliveClaim {
    /// The canonical bytes that the node signs. The settings limit the address to 255 bytes, and the key
    /// table limits the keys to `KeyTable.maxKeys`.
    public var signedBytes: [UInt8] {
        let text = Array(address.text.utf8)
        precondition(text.count <= 255 && keys.count <= 255, "a claim that cannot be told: \(self)")
        var bytes: [UInt8] = [WireRecord.format]
        bytes.append(number: id.short)
        bytes.append(number: start.bits)
        bytes.append(number: version.epoch)
        bytes.append(number: version.incarnation)
        bytes.append(UInt8(text.count))
        bytes += text
        bytes.append(UInt8(keys.count))
        for key in keys { bytes.append(number: key.bits) }
        guard let engine else { return bytes + [0] + signedName }
        let flags: [(isSet: Bool, bit: UInt8)] = [
            (engine.takesWork, WireRecord.roomFlag),
            (engine.isDraining, WireRecord.drainFlag), (engine.sceneRoots != nil, WireRecord.rootsFlag),
            (engine.isGuest, WireRecord.guestFlag),
        ]
        bytes.append(
            flags.reduce(WireRecord.engineFlag | WireRecord.capabilityFlags) { bits, flag in
                flag.isSet ? bits | flag.bit : bits
            })
        let fingerprint = engine.fingerprint.words
        for word in [fingerprint.0, fingerprint.1, fingerprint.2, fingerprint.3] {
            bytes.append(number: word)
        }
        bytes.append(number: UInt32(clamping: engine.slots))
        bytes.append(number: UInt64(clamping: engine.memory))
        bytes += name.isEmpty ? [0] : signedName
        if let roots = engine.sceneRoots {
            precondition(roots.count <= EngineState.maxSceneRoots, "too many scene roots to tell: \(self)")
            bytes.append(UInt8(roots.count))
            for root in roots { bytes.append(number: root) }
        }
        if engine.supportsPartitions {
            bytes.append(WireRecord.partitionsTag)
            bytes.append(number: UInt64(clamping: engine.freeBytes))
        }
        if let python = engine.python {
            bytes.append(WireRecord.pythonTag)
            bytes.append(number: python)
        }
        if let disks = engine.disks {
            bytes.append(WireRecord.disksTag)
            bytes += DiskFolder.allCases.map { UInt8(DiskState.allCases.firstIndex(of: disks[$0]) ?? 0) }
            bytes.append(number: disks.folderID)
        }
        let limits = engine.connectionLimits
        precondition(limits.count <= EngineState.maxLimitedHosts, "too many limited hosts: \(self)")
        bytes += [WireRecord.limitsTag, UInt8(limits.count)]
        for (host, limit) in limits.sorted(by: { $0.key < $1.key }) {
            bytes.append(number: host.bits)
            bytes.append(number: UInt16(clamping: limit))
        }
        bytes += engine.reachability?.signedBytes ?? []
        bytes += [WireRecord.protocolTag, engine.protocolNumber]
        return bytes + Self.signedBytes(of: engine.crashes, after: bytes.count)
    }

    /// Encodes the marks that fit into the record, whose key and signature take 96 bytes.
    private static func signedBytes(of crashes: [CrashMark], after count: Int) -> [UInt8] {
        let marks = crashes.prefix(max(0, min(CrashMark.maxCount, (WireRecord.byteLimit - 98 - count) / 5)))
        var bytes = marks.isEmpty ? [] : [WireRecord.crashesTag, UInt8(marks.count)]
        for mark in marks {
            bytes.append(number: mark.inputs)
            bytes.append(mark.deaths)
        }
        return bytes
    }

    private var signedName: [UInt8] {
        let text = Array(name.utf8)
        precondition(text.count <= WireRecord.nameByteLimit, "a name that cannot be told: \(name)")
        return text.isEmpty ? [] : [UInt8(text.count)] + text
    }
}

extension Reachability {
    fileprivate var signedBytes: [UInt8] {
        precondition(undialable.count <= Self.maxListed, "too many peers to tell: \(self)")
        let flags: UInt8 = (isAddressObserved ? 1 : 0) | (isDialOnly ? 2 : 0) | (hasMore ? 4 : 0)
        var bytes = [WireRecord.reachabilityTag, flags, UInt8(undialable.count)]
        for (peer, obstacle) in undialable.sorted(by: { $0.key < $1.key }) {
            bytes.append(number: peer.short)
            bytes.append(obstacle.rawValue)
        }
        return bytes
    }
}

/// Encodes and decodes a claim with its node's public key and signature. The runtime verifies the signature.
public enum WireRecord {
    static let format: UInt8 = 1
    static let engineFlag: UInt8 = 1
    static let roomFlag: UInt8 = 2
    static let drainFlag: UInt8 = 8
    static let rootsFlag: UInt8 = 16
    static let guestFlag: UInt8 = 32
    /// Every member has these capabilities, but an outdated node would blame this one without the flags.
    static let capabilityFlags: UInt8 = 4 | 64 | 128
    static let partitionsTag = UInt8(ascii: "P")
    /// Precedes the fingerprint of the node's Python environment.
    static let pythonTag = UInt8(ascii: "Y")
    static let disksTag = UInt8(ascii: "D")
    static let limitsTag = UInt8(ascii: "L")
    static let protocolTag = UInt8(ascii: "V")
    static let crashesTag = UInt8(ascii: "C")
    static let reachabilityTag = UInt8(ascii: "N")
    static let keyByteCount = 32
    static let signatureByteCount = 64
    /// The maximum size of a record in bytes, so that one always fits into a datagram.
    public static let byteLimit = 768
    /// The maximum length of a node's name in bytes.
    public static let nameByteLimit = 64

    /// The parts of a record to verify: `publicKey` must match the claim's ID and must have signed `signed`.
    public struct Seal: Equatable, Sendable {
        /// The Ed25519 public key, 32 bytes.
        public let publicKey: [UInt8]
        /// The Ed25519 signature, 64 bytes.
        public let signature: [UInt8]
        /// The bytes that the signature covers.
        public let signed: [UInt8]
    }

    /// The record of a claim that was signed.
    ///
    /// - Parameter signature: over `claim.signedBytes`.
    public static func make(_ claim: AliveClaim, publicKey: [UInt8], signature: [UInt8]) -> AliveRecord {
        precondition(
            publicKey.count == keyByteCount && signature.count == signatureByteCount,
            "a key of \(publicKey.count) and a signature of \(signature.count) bytes")
        return AliveRecord(claim: claim, sealed: publicKey + signature + claim.signedBytes)
    }

    /// A record's bytes, as the journal keeps them and as messages carry them.
    public static func encode(_ record: AliveRecord) -> [UInt8] { record.sealed }

    /// Reads a record. Its signature is not verified.
    public static func decode(_ bytes: [UInt8]) throws(WireError) -> AliveRecord {
        guard bytes.count <= byteLimit else { throw .refused("record", "\(bytes.count) bytes") }
        var reader = ClaimReader(bytes)
        _ = try reader.bytes(keyByteCount + signatureByteCount)
        return AliveRecord(claim: try reader.claim(), sealed: bytes)
    }

    /// The parts of a record that was decoded or made.
    public static func seal(of record: AliveRecord) throws(WireError) -> Seal {
        var reader = ClaimReader(record.sealed)
        let key = try reader.bytes(keyByteCount)
        let signature = try reader.bytes(signatureByteCount)
        return Seal(publicKey: Array(key), signature: Array(signature), signed: Array(reader.rest))
    }
}

/// Reads the fields of a record in order.
private struct ClaimReader {
    private(set) var rest: ArraySlice<UInt8>

    init(_ bytes: [UInt8]) { rest = bytes[...] }

    mutating func bytes(_ count: Int) throws(WireError) -> ArraySlice<UInt8> {
        guard rest.count >= count else { throw .malformed("record") }
        defer { rest = rest.dropFirst(count) }
        return rest.prefix(count)
    }

    mutating func number<Number: FixedWidthInteger & UnsignedInteger>(
        _ type: Number.Type
    ) throws(WireError) -> Number {
        try bytes(Number.bitWidth / 8).reduce(0) { $0 << 8 | Number($1) }
    }

    mutating func claim() throws(WireError) -> AliveClaim {
        guard try number(UInt8.self) == WireRecord.format else { throw .unknown("format of a record") }
        let id = NodeID(short: try number(UInt64.self))
        let start = StartID(bits: try number(UInt64.self))
        let version = try Field.version(number(UInt32.self), number(UInt32.self), "record.version")
        let length = Int(try number(UInt8.self))
        guard let address = String(validating: try bytes(length), as: UTF8.self) else {
            throw .refused("record.address", "it is not UTF-8")
        }
        let keyCount = Int(try number(UInt8.self))
        try Field.checkCount(keyCount, most: KeyTable.maxKeys, "record.keys")
        var keys: [KeyID] = []
        for _ in 0..<keyCount {
            let key = KeyID(bits: try number(UInt32.self))
            if let last = keys.last, last >= key { throw .refused("record.keys", "they do not ascend") }
            keys.append(key)
        }
        let flags = try number(UInt8.self)
        var engine = flags & WireRecord.engineFlag == 0 ? nil : try engine(flags)
        let name = name()
        rest = rest.dropFirst(1 + Int(rest.first ?? 0))
        if engine != nil, flags & WireRecord.rootsFlag != 0 { engine?.sceneRoots = try sceneRoots() }
        let supportsPartitions = take(tag: WireRecord.partitionsTag)
        engine?.supportsPartitions = supportsPartitions
        if supportsPartitions { engine?.freeBytes = Int(clamping: try number(UInt64.self)) }
        if take(tag: WireRecord.pythonTag) { engine?.python = try number(UInt64.self) }
        if take(tag: WireRecord.disksTag) { engine?.disks = try disks() }
        if take(tag: WireRecord.limitsTag, followedBy: 1) { engine?.connectionLimits = try limits() }
        if take(tag: WireRecord.reachabilityTag, followedBy: 2) { engine?.reachability = try reachability() }
        // Release 0.7.0 states no number, and was the first to announce its disks.
        let unstated: UInt8 = engine?.disks == nil ? 6 : 7
        let isStated = take(tag: WireRecord.protocolTag, followedBy: 1)
        engine?.protocolNumber = isStated ? try number(UInt8.self) : unstated
        if take(tag: WireRecord.crashesTag, followedBy: 6) {
            for _ in 0..<min(CrashMark.maxCount, Int(try number(UInt8.self))) {
                let mark = CrashMark(inputs: try number(UInt32.self), deaths: try number(UInt8.self))
                engine?.crashes.append(mark)
            }
        }
        return AliveClaim(
            id: id, start: start, version: version, address: Address(address), keys: keys, engine: engine,
            name: name)
    }

    private mutating func sceneRoots() throws(WireError) -> [UInt32] {
        let count = Int(try number(UInt8.self))
        try Field.checkCount(count, most: EngineState.maxSceneRoots, "record.sceneRoots")
        var roots: [UInt32] = []
        for _ in 0..<count { roots.append(try number(UInt32.self)) }
        return roots
    }

    /// A state that a later release adds counts as failing.
    private mutating func disks() throws(WireError) -> DiskStates {
        let codes = try bytes(DiskFolder.allCases.count)
        var disks = DiskStates(folderID: try number(UInt64.self))
        for (folder, code) in zip(DiskFolder.allCases, codes) {
            disks[folder] = DiskState.allCases.dropFirst(Int(code)).first ?? .failing
        }
        return disks
    }

    /// An obstacle that a later release adds counts as no answer.
    private mutating func reachability() throws(WireError) -> Reachability {
        let flags = try number(UInt8.self)
        var reachability = Reachability()
        reachability.isAddressObserved = flags & 1 != 0
        reachability.isDialOnly = flags & 2 != 0
        reachability.hasMore = flags & 4 != 0
        let count = Int(try number(UInt8.self))
        try Field.checkCount(count, most: Reachability.maxListed, "record.undialable")
        for _ in 0..<count {
            let peer = NodeID(short: try number(UInt64.self))
            reachability.undialable[peer] = DialObstacle(rawValue: try number(UInt8.self)) ?? .noAnswer
        }
        return reachability
    }

    /// A limit of zero counts as one, because no request could ever start.
    private mutating func limits() throws(WireError) -> [HostID: Int] {
        let count = Int(try number(UInt8.self))
        try Field.checkCount(count, most: EngineState.maxLimitedHosts, "record.connectionLimits")
        var limits: [HostID: Int] = [:]
        for _ in 0..<count {
            let host = HostID(bits: try number(UInt32.self))
            limits[host] = max(1, Int(try number(UInt16.self)))
        }
        return limits
    }

    /// Skips a tag if it comes next, with at least `count` bytes behind it.
    private mutating func take(tag: UInt8, followedBy count: Int = 8) -> Bool {
        guard rest.first == tag, rest.count > count else { return false }
        rest = rest.dropFirst()
        return true
    }

    /// Returns the node's display name, or an empty string if the record has no valid one.
    private mutating func name() -> String {
        guard let length = rest.first, (1...WireRecord.nameByteLimit).contains(Int(length)),
            rest.count > Int(length)
        else { return "" }
        let text = String(validating: rest.dropFirst().prefix(Int(length)), as: UTF8.self) ?? ""
        let isPlain = text.unicodeScalars.allSatisfy { $0.value > 0x20 && !(0x7F...0x9F).contains($0.value) }
        return isPlain ? text : ""
    }

    private mutating func engine(_ flags: UInt8) throws(WireError) -> EngineState {
        let fingerprint = Digest(
            try number(UInt64.self), try number(UInt64.self), try number(UInt64.self),
            try number(UInt64.self))
        let slots = Int(try number(UInt32.self))
        var engine = EngineState(
            fingerprint: fingerprint, slots: slots,
            memory: try Field.int(number(UInt64.self), "record.memory"),
            hasRoom: flags & WireRecord.roomFlag != 0)
        engine.isDraining = flags & WireRecord.drainFlag != 0
        engine.isGuest = flags & WireRecord.guestFlag != 0
        return engine
    }
}

extension [UInt8] {
    fileprivate mutating func append(number: some FixedWidthInteger & UnsignedInteger) {
        Swift.withUnsafeBytes(of: number.bigEndian) { append(contentsOf: $0) }
    }
}
