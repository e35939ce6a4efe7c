public import API
public import Cluster
import Foundation
import Logging
import NodeState
import Threads
import Transport

/// Lists and changes the cluster's encryption keys and access tokens (LinksAndKeys.md, Keys).
public struct ClusterKeys: Sendable {
    let loop: NodeLoop
    let waiters: Waiters
    /// Serialises requests, because a refusal does not identify its request.
    let requests: AsyncMutex
    let confirmations: ChangeConfirmations
    let logger: Logger

    /// All keys that this node knows.
    public func all() async -> [KeyReport] {
        await loop.readState { node in
            let table = node.membership.keys.table
            let replaced = node.membership.replaced
            let members = node.membership.table.rows.filter {
                $0.status != .left && !replaced.contains($0.id)
            }
            return table.keys.map { key in
                KeyReport(
                    id: "\(key.id)", stage: "\(key.state)", isInUse: table.keyInUse == key.id,
                    lacking: members.filter { !$0.record.keys.contains(key.id) }.map { "\($0.id)" })
            }
        }
    }

    /// The named tokens, also the revoked ones.
    public func tokens() async -> [NamedToken] { await loop.readState { $0.membership.keys.table.tokens } }

    /// The servers that get the nodes' credentials because jobs have named them.
    public func credentialHosts() async -> [String] {
        await loop.readState { $0.membership.keys.table.hosts.listed }
    }

    /// Returns the key id that is derived from a secret.
    ///
    /// - Throws: `RuntimeError` when a secret cannot have that size.
    public static func name(of secret: [UInt8]) throws -> KeyID {
        guard SealingKeys.secretSizes.contains(secret.count) else {
            throw RuntimeError(
                "a cluster key cannot have \(secret.count) bytes; to create a valid key, run arbutus key new")
        }
        return SealingKeys.name(of: secret)
    }

    /// Carries out a request about the keys.
    ///
    /// - Parameter span: how long to retry while some members have not confirmed that they have the key.
    /// - Returns: the nodes that have not stored the change.
    /// - Throws: `RuntimeError` with the reason for a refusal; `ChangeNotStored`.
    @discardableResult
    public func decide(_ request: KeyRequest, within span: Duration = .seconds(15)) async throws
        -> [UnconfirmedNode]
    {
        let end = loop.clock.now + span
        while let refusal = await ask(request) {
            guard case .notHeldBy = refusal, loop.clock.now < end else {
                throw RuntimeError("\(refusal)")
            }
            try await loop.clock.sleep(for: .milliseconds(200))
        }
        logger.notice("keys: \(request.summary)\(CurrentClient.logSuffix)")
        do { return try await confirmations.ofKeys() } catch {
            // The client never receives this token, so revoke it to free its name for a retry.
            if case .issue(let token) = request { _ = await ask(.revoke(token.name)) }
            throw error
        }
    }

    /// Passes a request to the protocol, and returns its refusal, or nil on success.
    private func ask(_ request: KeyRequest) async -> KeyRefusal? {
        await requests.run {
            _ = waiters.takeKeyRefusal()
            loop.post(.keys(request))
            // Reading the state waits until the posted input has been processed.
            await loop.readState { _ in }
            return waiters.takeKeyRefusal()
        }
    }
}

extension KeyRequest {
    /// A description for the log, without the secret.
    var summary: String {
        switch self {
        case .install(let key, _): "installed \(key)"
        case .addHosts(let hosts): "credential hosts added: \(hosts.joined(separator: ", "))"
        case .removeHost(let host): "credential host \(host) removed"
        case .issue(let token) where token.isRevoked: "token of \(token.name) revoked"
        case .issue(let token): "token of \(token.name) (\(token.role)) created"
        case .revoke(let name): "token of \(name) revoked"
        case .use(let key): "switched to \(key)"
        case .retire(let key, let forced): "deleted \(key)" + (forced ? " (forced)" : "")
        case .deny(let node, let key, _): "banned node \(node) and switched to \(key)"
        }
    }
}

extension KeyID {
    /// Parses a key id of one to eight hexadecimal digits, or returns nil.
    public init?(_ text: String) {
        guard (1...8).contains(text.utf8.count), text.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let bits = UInt32(text, radix: 16)
        else { return nil }
        self.init(bits: bits)
    }
}
