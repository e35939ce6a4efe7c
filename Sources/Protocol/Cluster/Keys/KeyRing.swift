// `KeyRing` rotates the cluster's shared key without downtime. A new key is installed everywhere and used
// once every live node has it; an operator then retires the old one. Members list their keys in their signed
// records, so they need not be polled.

/// Why a request about keys was not carried out; the text is for the user.
public enum KeyRefusal: Error, Equatable, Sendable, CustomStringConvertible {
    case unknown(KeyID)
    case alreadyRetired(KeyID)
    case narrowed(KeyID)
    case known(KeyID)
    case inUse(KeyID)
    case tooMany
    case notHeldBy(KeyID, [NodeID])
    case ourselves
    case tokenExists(String)
    case unknownToken(String)
    case tooManyTokens
    case unknownHost(String)

    public var description: String {
        switch self {
        case .unknown(let key): "key \(key) is not installed; install it first"
        case .alreadyRetired(let key): "key \(key) was deleted and cannot be used again; create a new one"
        case .narrowed(let key):
            "a banned node knows key \(key), so it cannot be used again; install a new one"
        case .known(let key):
            "key \(key) is already in the cluster, so the node being banned may know it; create a new key"
        case .inUse(let key): "key \(key) is active; switch to another one first"
        case .tooMany:
            "the limit of \(KeyTable.maxKeys) keys or \(KeyTable.maxDenied) banned nodes is reached"
        case .notHeldBy(let key, let nodes):
            "key \(key) is missing on \(nodes.map(\.description).joined(separator: ", ")); wait "
                + "for these nodes, or force the change"
        case .tokenExists(let name): "\(name) already has a token; revoke it first, or choose another name"
        case .unknownToken(let name):
            "no token has the name \(name.prefix(64)); to list the tokens, run arbutus token list"
        case .tooManyTokens: "the limit of \(NamedToken.maxCount) tokens is reached, revoked ones included"
        case .unknownHost(let host):
            "\(host.prefix(300)) is not among the hosts that jobs have added; to list them, run arbutus "
                + "credential-hosts"
        case .ourselves: "a node cannot ban itself; use another node"
        }
    }
}

/// What a user asks of the keys.
public enum KeyRequest: Equatable, Sendable {
    case install(KeyID, secret: [UInt8])
    case use(KeyID)
    case retire(KeyID, forced: Bool)
    /// Bans `node`. The new key is used at once, and that node does not get it.
    case deny(NodeID, newKey: KeyID, secret: [UInt8])
    case issue(NamedToken)
    /// Revokes the tokens of a name.
    case revoke(String)
    case addHosts([String])
    case removeHost(String)
}

/// This node's cluster keys. It decides requests about keys and merges other nodes' tables.
public struct KeyRing: Equatable, Sendable {
    /// What the ring needs to know of a member.
    public struct MemberKeys: Equatable, Sendable {
        public let id: NodeID
        public let status: MemberStatus
        /// The keys in the member's newest signed record.
        public let keys: [KeyID]

        public init(id: NodeID, status: MemberStatus, keys: [KeyID]) {
            self.id = id
            self.status = status
            self.keys = keys
        }
    }

    public let me: NodeID
    public private(set) var table: KeyTable
    var fault: DeliberateFault?

    public init(me: NodeID, table: KeyTable, fault: DeliberateFault? = nil) {
        self.me = me
        self.table = table
        self.fault = fault
    }

    /// Carries out a request, or throws a refusal. `members` are all other nodes, including dead ones.
    public mutating func decide(_ request: KeyRequest, members: [MemberKeys]) throws(KeyRefusal) {
        switch request {
        case .install(let key, let secret): try install(key, secret)
        case .use(let key): try use(key, members)
        case .retire(let key, let forced): try retire(key, forced, members)
        case .deny(let node, let key, let secret): try deny(node, key, secret)
        case .issue(let token): try table.issue(token)
        case .revoke(let name): try table.revoke(name)
        case .addHosts(let hosts): table.hosts.add(hosts)
        case .removeHost(let host): try table.hosts.remove(host)
        }
    }

    /// Merges another node's table unless it is invalid, and returns whether ours changed.
    public mutating func unite(_ other: KeyTable) -> Bool { other.isPlausible && table.unite(other) }

    private mutating func install(_ key: KeyID, _ secret: [UInt8]) throws(KeyRefusal) {
        if let known = table[key] {
            if known.state == .retired { throw .alreadyRetired(key) }
            return
        }
        guard table.keys.count < KeyTable.maxKeys else { throw .tooMany }
        table.keys.append(ClusterKey(id: key, secret: secret, state: .installed))
        table.normalize()
    }

    /// Suspects count as live: a node in doubt must not be locked out by a rotation.
    private mutating func use(_ key: KeyID, _ members: [MemberKeys]) throws(KeyRefusal) {
        guard let known = table[key] else { throw .unknown(key) }
        if known.state == .retired { throw .alreadyRetired(key) }
        if known.state == .narrowed { throw .narrowed(key) }
        let lacking = members.filter { $0.status.isPresent && !$0.keys.contains(key) }
        guard lacking.isEmpty || fault.isInjected.keyUsedTooEarly else {
            throw .notHeldBy(key, lacking.map(\.id).sorted())
        }
        table.use = KeyTable.Use(key: key, round: table.use.round + 1, author: me)
    }

    /// Retires a key. This is refused while a member that has not left, even a dead one, lacks the key in
    /// use, because that member could not rejoin.
    private mutating func retire(_ key: KeyID, _ forced: Bool, _ members: [MemberKeys]) throws(KeyRefusal) {
        guard let at = table.keys.firstIndex(where: { $0.id == key }) else { throw .unknown(key) }
        if table.keyInUse == key { throw .inUse(key) }
        let lacking = members.filter { $0.status != .left && !$0.keys.contains(table.keyInUse) }
            .filter { !table.isDenied($0.id) }
        guard forced || lacking.isEmpty || fault.isInjected.keyRetiredTooEarly else {
            throw .notHeldBy(table.keyInUse, lacking.map(\.id).sorted())
        }
        table.keys[at].state = .retired
        table.normalize()
    }

    private mutating func deny(_ node: NodeID, _ key: KeyID, _ secret: [UInt8]) throws(KeyRefusal) {
        guard node != me else { throw .ourselves }
        guard table.denied.count < KeyTable.maxDenied else { throw .tooMany }
        if let known = table[key] {
            // A repeated request changes nothing. Otherwise the banned node may know the key.
            if table.isDenied(node), table.use.key == key { return }
            throw known.state == .retired ? .alreadyRetired(key) : .known(key)
        }
        try install(key, secret)
        if !table.isDenied(node) { table.denied.append(node) }
        for at in table.keys.indices where table.keys[at].id != key {
            table.keys[at].state = max(table.keys[at].state, .narrowed)
        }
        table.use = KeyTable.Use(key: key, round: table.use.round + 1, author: me)
        table.normalize()
    }
}
