import Cluster
import Foundation
import NodeState
import Sodium
import Threads
import Transport
import Wire

/// The result of testing the connections between this machine and one seed.
public struct SeedFinding: Equatable, Sendable {
    /// Whether a connection has failed.
    public let isWarning: Bool
    public let text: String
}

extension NodeSetup {
    /// Dials each seed, and has it dial back. It blocks for some seconds if one of them gets no answer.
    public func checkSeeds() -> [SeedFinding] {
        var names = SeedNames(seeds)
        // `preflight` reports the names that cannot be resolved.
        let addresses = seeds.filter { Port($0).isKnown } + names.found()
        return addresses.isEmpty ? [] : SeedCheck(self, seeds: addresses).run()
    }
}

/// Tests the connections to and from the seeds before a node starts (Networks.md, Checking a node).
///
/// It uses a random identity and sends no hello, so it does not become a member, and cannot be mistaken for
/// a copy of a node that is running.
private struct SeedCheck {
    /// The port that the seeds are asked to dial, and the node that should answer there.
    private struct Target {
        /// It has no host if the seeds are to dial the host that they see.
        let address: Address
        let node: NodeID
    }

    /// The transport ends every dial sooner, unless the name server hangs.
    private static let timeout = Duration.seconds(15)

    private let setup: NodeSetup
    private let seeds: [Address]
    private let identity = NodeIdentity.random()
    private let isRunning: Bool
    /// The id of the node that is running with the same data folder.
    private let runningID: NodeID?

    init(_ setup: NodeSetup, seeds: [Address]) {
        self.setup = setup
        self.seeds = seeds
        isRunning = FolderLock.isHeld(setup.data + "/lock")
        let key = NodeKeyFile(path: setup.data + "/node.key", machine: NodeKeyFile.machineName())
        // `preflight` reports a key file that cannot be read. Loading a key that is kept changes nothing.
        runningID = isRunning && (try? key.existingOrigin()) == .kept ? try? key.load().identity.id : nil
    }

    func run() -> [SeedFinding] {
        let dials = seeds.map { _ in BlockingFuture<SeedLink>() }
        let transport = makeTransport(reportingTo: dials)
        // Shutting down throws no error.
        defer { try? BlockingFuture.run { await transport.shutDown() } }
        let target = isRunning ? runningTarget : listen(on: transport)
        for (number, seed) in seeds.enumerated() {
            // Some networks have no route from a machine to its own public address.
            guard seed != setup.advertise else {
                dials[number].resolve(.failure(FailedDial.handshake(.ourselves)))
                continue
            }
            transport.dial(UInt64(number), seed, purpose: .bulk)
        }
        let links = dials.map { dial in Result { try setup.clock.wait(for: dial, atMost: Self.timeout) } }
        for case .success(let link?) in links where link.canTestPorts && link.peer != runningID {
            if let target { link.askToDial(target.address) }
        }
        return zip(seeds, links).map { seed, link in
            switch link {
            case .success(let link?): finding(of: seed, link, target)
            case .success(nil): Self.finding(of: seed, .timedOut)
            case .failure(let error): Self.finding(of: seed, error as? FailedDial ?? .cut)
            }
        }
    }

    private func makeTransport(reportingTo dials: [BlockingFuture<SeedLink>]) -> Transport {
        let keys = KeyTable(first: SealingKeys.name(of: setup.secret), secret: setup.secret)
        var options = Transport.Options(
            identity: identity, start: StartID(bits: RandomBytes.number()), keys: SealingKeys(keys),
            listen: setup.listen)
        options.threads = 1
        options.isOwnUserOnly = setup.isOwnUserOnly
        return Transport(
            options,
            bulk: { link in
                let receiver = SeedLink(link)
                if let number = link.dial { dials[Int(number)].resolve(.success(receiver)) }
                return receiver
            },
            report: { event in
                guard case .dialFailed(let number, let failure) = event else { return }
                dials[Int(number)].resolve(.failure(failure))
            })
    }

    /// Listens in the place of the node.
    private func listen(on transport: Transport) -> Target? {
        // `preflight` reports an address that is in use.
        guard let port = try? BlockingFuture.run({ try await transport.open() }) else { return nil }
        return Target(address: setup.announcedAddress(port: port) ?? Address(":\(port)"), node: identity.id)
    }

    /// The port of the running node. It has no host, because this process cannot prove that another one is
    /// its own.
    private var runningTarget: Target? {
        guard let runningID, let port = (setup.advertise ?? setup.listen).port, port > 0 else { return nil }
        return Target(address: Address(":\(port)"), node: runningID)
    }

    private func finding(of seed: Address, _ link: SeedLink, _ target: Target?) -> SeedFinding {
        guard link.peer != runningID else { return Self.finding(of: seed, .handshake(.ourselves)) }
        let dialled = "this machine can connect to the seed \(seed)"
        guard link.canTestPorts else {
            let remedy = "upgrade it to \(Release.oldestAllowed.name) or later"
            return SeedFinding(isWarning: true, text: "\(dialled), but its release is too old; \(remedy)")
        }
        guard let target, let outcome = link.outcome(within: Self.timeout, setup.clock),
            isConclusive(Address(outcome.address))
        else {
            return SeedFinding(isWarning: false, text: "\(dialled); the opposite direction was not tested")
        }
        guard outcome.node != "\(target.node)" else {
            return SeedFinding(isWarning: false, text: "connections to and from the seed \(seed) work")
        }
        let reason = outcome.failure ?? "another node answers there"
        let isLinkLocal = outcome.address.hasPrefix("[fe80:")
        let advice =
            "; the node can work as a dial-only node, but to let other nodes connect, "
            + (isLinkLocal
                ? "set cluster.advertise to an address that is not link-local"
                : remedy(for: Address(outcome.address))
                    + (setup.advertise == nil ? "" : ", or correct cluster.advertise"))
        return SeedFinding(
            isWarning: true,
            text: "the seed \(seed) cannot connect to this machine at \(outcome.address): \(reason)"
                + (outcome.isStalled ? "" : advice))
    }

    /// Returns whether the seeds would dial the node at this address. A running node may announce another.
    private func isConclusive(_ dialled: Address) -> Bool {
        guard isRunning, let announced = setup.announcedAddress(port: dialled.port ?? 0) else { return true }
        return Port(announced).addresses.contains(dialled)
    }

    private func remedy(for address: Address) -> String {
        guard let port = address.port, setup.listen.port != 0 else {
            return "choose a fixed port in cluster.listen, and open it for TCP and UDP on this machine"
        }
        return "open TCP and UDP port \(port) on this machine"
    }

    private static func finding(of seed: Address, _ failure: FailedDial) -> SeedFinding {
        let problem = "cannot connect to the seed \(seed)"
        let text: String
        switch failure {
        case .handshake(.ourselves):
            return SeedFinding(isWarning: false, text: "the seed \(seed) is this node")
        case .handshake(.noCommonKey), .rejected:
            text =
                "the seed \(seed) does not accept the cluster key in cluster.key_file; copy the current key "
                + "file from a node of that cluster"
        case .refused, .timedOut, .unreachable:
            text =
                "\(problem): \(failure); start the node there, open TCP and UDP port \(seed.port ?? 0) on "
                + "that machine, and allow outgoing connections to it on this one"
        default: text = "\(problem): \(failure)"
        }
        return SeedFinding(isWarning: true, text: text)
    }
}

/// A bulk link to a seed, which receives the outcome of one port test.
private final class SeedLink: BulkReceiver {
    private let link: BulkLink
    private let answer = BlockingFuture<Data>()

    init(_ link: BulkLink) { self.link = link }

    var peer: NodeID { link.peer.id }

    /// Is false for a seed whose release may not join.
    var canTestPorts: Bool { link.features & LinkTerms.paddedHandshake != 0 }

    func askToDial(_ address: Address) {
        // A failure to send is reported as the end of the link.
        link.send(.control, stream: 1, WireBulk.encode(.portTest(address))) { _ in }
    }

    /// Waits for the seed's answer, and returns nil if the link ends without one.
    func outcome(within span: Duration, _ clock: NodeClock) -> PortTestOutcome? {
        guard let json = try? clock.wait(for: answer, atMost: span) else { return nil }
        return try? JSONDecoder().decode(PortTestOutcome.self, from: json)
    }

    func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
        // The outcome is small enough for one frame.
        if kind == .data { answer.resolve(.success(Data(payload))) }
    }

    func writabilityChanged(_ isWritable: Bool) {}

    func ended(_ loss: LinkLoss) { answer.resolve(.failure(LinkEnded())) }
}
