public import API
public import Cluster
import Foundation
import Logging
import Transport

/// The cluster's keys as operators see and change them (LinksAndKeys.md, Keys).
public struct ClusterKeys: Sendable {
    let loop: NodeLoop
    let waiters: Waiters
    /// One request at a time: a refusal does not say whose it is.
    let requests: AsyncMutex
    let confirmations: ChangeConfirmations
    let logger: Logger

    /// All keys that this node knows.
    public func all() async -> [KeyReport] {
        await loop.look { node in
            let table = node.membership.keys.table
            let replaced = node.membership.replaced
            let members = node.membership.table.rows.filter {
                $0.standing != .left && !replaced.contains($0.id)
            }
            return table.keys.map { key in
                KeyReport(
                    id: "\(key.id)", stage: "\(key.stage)", isInUse: table.keyInUse == key.id,
                    lacking: members.filter { !$0.record.keys.contains(key.id) }.map { "\($0.id)" })
            }
        }
    }

    /// The named tokens, also the revoked ones.
    public func tokens() async -> [NamedToken] { await loop.look { $0.membership.keys.table.tokens } }

    /// The servers that get the nodes' credentials because jobs have named them.
    public func credentialHosts() async -> [String] {
        await loop.look { $0.membership.keys.table.hosts.listed }
    }

    /// The name of a secret.
    ///
    /// - Throws: `RuntimeError` when a secret cannot have that size.
    public static func name(of secret: [UInt8]) throws -> KeyID {
        guard SealingKeys.secretSizes.contains(secret.count) else {
            throw RuntimeError(
                "a cluster key cannot have \(secret.count) bytes; create one with arbutus key new")
        }
        return SealingKeys.name(of: secret)
    }

    /// Carries out a request about the keys.
    ///
    /// - Parameter span: how long to go on asking while members have yet to tell that they hold the key.
    /// - Returns: the nodes that have not stored the change.
    /// - Throws: `RuntimeError` that says why not; `ChangeNotStored`.
    @discardableResult
    public func decide(_ request: KeyRequest, within span: Duration = .seconds(15)) async throws
        -> [UnconfirmedNode]
    {
        let end = ContinuousClock.now + span
        while let refusal = await ask(request) {
            guard case .notHeldBy = refusal, ContinuousClock.now < end else {
                throw RuntimeError("\(refusal)")
            }
            try await Task.sleep(for: .milliseconds(200))
        }
        logger.notice("keys: \(request.summary)\(Asker.signature)")
        do { return try await confirmations.ofKeys() } catch {
            // Nobody gets the secret of this token, and its name must be free for the next attempt.
            if case .issue(let token) = request { _ = await ask(.revoke(token.name)) }
            throw error
        }
    }

    /// The protocol's word on a request; nil: it is done.
    private func ask(_ request: KeyRequest) async -> KeyRefusal? {
        await requests.run {
            _ = waiters.takeKeyRefusal()
            loop.post(.keys(request))
            // A look comes after the inputs before it.
            await loop.look { _ in }
            return waiters.takeKeyRefusal()
        }
    }
}

extension KeyRequest {
    /// For the log, without the secret.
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
    /// Reads a name as it is printed: one to eight hexadecimal digits; nil for anything else.
    public init?(_ text: String) {
        guard (1...8).contains(text.utf8.count), text.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let bits = UInt32(text, radix: 16)
        else { return nil }
        self.init(bits: bits)
    }
}

extension NodeID {
    /// Reads sixteen hexadecimal digits, as ids are printed; nil for anything else.
    public init?(hexadecimal text: String) {
        guard text.utf8.count == 16, text.allSatisfy({ $0.isASCII && $0.isHexDigit }),
            let short = UInt64(text, radix: 16)
        else { return nil }
        self.init(short: short)
    }
}
