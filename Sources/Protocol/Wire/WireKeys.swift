public import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// Encodes and decodes the table of cluster keys for the journal on disk. Frames embed the same encoding.
public enum WireKeys {
    /// Encodes the table, including its secrets.
    public static func encode(_ table: KeyTable) -> [UInt8] { Field.write(ProtoKeyTable(table)) }

    /// Reads a table.
    public static func decode(_ bytes: [UInt8]) throws(WireError) -> KeyTable {
        try KeyTable(Field.read(ProtoKeyTable.self, bytes, "key table"))
    }
}

extension ProtoKeyTable {
    init(_ table: KeyTable) {
        self.init()
        keys = table.keys.map { key in
            .with {
                $0.id = key.id.bits
                $0.stage = ProtoKeyStage(key.state)
                $0.secret = Data(key.secret)
            }
        }
        useKey = table.use.key.bits
        useRound = table.use.round
        useAuthor = table.use.author.short
        denied = table.denied.map(\.short)
        hosts = table.hosts.changes.sorted { $0.key < $1.key }.map { host, changes in
            .with {
                $0.host = host
                $0.changes = changes
            }
        }
        tokens = table.tokens.map { token in
            .with {
                $0.hash = Data(token.hash)
                $0.name = token.name
                $0.role = token.role.rawValue
                $0.revoked = token.isRevoked
                $0.functions = token.runsFunctions
            }
        }
    }
}

extension KeyTable {
    init(_ proto: ProtoKeyTable) throws(WireError) {
        try Field.checkCount(proto.keys.count, most: KeyTable.maxKeys, "keys.keys")
        try Field.checkCount(proto.denied.count, most: KeyTable.maxDenied, "keys.denied")
        var keys: [ClusterKey] = []
        for key in proto.keys {
            let id = KeyID(bits: try Field.required(key.hasID, key.id, "keys.id"))
            keys.append(ClusterKey(id: id, secret: [UInt8](key.secret), state: try key.stage.decoded()))
        }
        try Field.checkCount(proto.tokens.count, most: NamedToken.maxKnown, "keys.tokens")
        var tokens: [NamedToken] = []
        for token in proto.tokens {
            tokens.append(
                NamedToken(
                    hash: try Field.digest(token.hash, "keys.hash"), name: token.name,
                    role: NamedToken.Role(rawValue: token.role) ?? .read, isRevoked: token.revoked,
                    runsFunctions: token.functions))
        }
        let hosts = Dictionary(proto.hosts.map { ($0.host, $0.changes) }, uniquingKeysWith: max)
        let use = Use(
            key: KeyID(bits: try Field.required(proto.hasUseKey, proto.useKey, "keys.useKey")),
            round: proto.useRound,
            author: try Field.node(proto.hasUseAuthor, proto.useAuthor, "keys.useAuthor"))
        guard
            let table = KeyTable(
                keys: keys, use: use, denied: proto.denied.map(NodeID.init(short:)), tokens: tokens,
                hosts: CredentialHosts(changes: hosts))
        else {
            throw .refused("keys", "a name is duplicated, or a secret or round number exceeds its limit")
        }
        self = table
    }
}

extension ProtoKeyStage {
    init(_ state: ClusterKey.State) {
        self =
            switch state {
            case .installed: .installed
            case .narrowed: .narrowed
            case .retired: .retired
            }
    }

    func decoded() throws(WireError) -> ClusterKey.State {
        switch self {
        case .unspecified: throw .missing("keys.stage")
        case .installed: .installed
        case .narrowed: .narrowed
        case .retired: .retired
        case .UNRECOGNIZED(let number): throw .unknown("stage \(number) of a key")
        }
    }
}
