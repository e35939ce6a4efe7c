import Cluster
import NodeState
import TestSupport
import Testing
import Transport

@testable import NodeRuntime

/// Tests the connections to and from the seeds, as `arbutus node --check` does it.
@Suite(.tags(.sockets)) struct SeedCheckTests {
    @Test(.timeLimit(.minutes(1))) func bothDirectionsAreTestedWithoutJoining() async throws {
        let group = try NodeGroup()
        let node = try await group.start("seed")
        let seed = Address("127.0.0.1:\(group.ports[0])")
        func check(_ change: (inout NodeSetup) -> Void = { _ in }) async throws -> SeedFinding {
            var setup = node.setup
            setup.data = group.folder + "/checked"
            setup.seeds = [seed]
            change(&setup)
            let findings = try await node.peerQueries.blocking { [setup] in setup.checkSeeds() }
            return try unwrap(findings.first)
        }
        let working = SeedFinding(isWarning: false, text: "connections to and from the seed \(seed) work")
        try await expectEqual(check(), working)

        // The checking process listens on 127.0.0.1 only.
        let closed = try await check { $0.advertise = Address("127.0.0.2:0") }
        expectTrue(closed.isWarning && closed.text.contains("cannot connect to this machine at 127.0.0.2:"))

        let stranger = try await check { $0.secret = [UInt8](repeating: 1, count: 32) }
        expectTrue(stranger.isWarning && stranger.text.contains("does not accept the cluster key"))

        let running = try await check { $0.data = node.setup.data }
        expectEqual(running, SeedFinding(isWarning: false, text: "the seed \(seed) is this node"))

        // The seed of release 0.6.0 is only a transport that offers no padded handshake.
        let keys = KeyTable(first: SealingKeys.name(of: node.setup.secret), secret: node.setup.secret)
        var options = Transport.Options(
            identity: .random(), start: StartID(bits: 1), keys: SealingKeys(keys),
            listen: Address("127.0.0.1:0"))
        options.terms = LinkTerms(versions: 1...1, features: LinkTerms.resumableTransfers)
        let old = Transport(options, bulk: { _ in SilentReceiver() }, report: { _ in })
        let oldPort = try await old.open()
        let untested = try await check { $0.seeds = [Address("127.0.0.1:\(oldPort)")] }
        expectTrue(untested.isWarning && untested.text.contains("its release is too old"))
        await old.shutDown()

        #expect(await node.members().isEmpty)
        await group.stop()
    }

    private final class SilentReceiver: BulkReceiver {
        func received(_ kind: FrameKind, stream: UInt32, _ payload: UnsafeRawBufferPointer) {
            Issue.record("a seed of release 0.6.0 was sent a request")
        }

        func writabilityChanged(_ isWritable: Bool) {}
        func ended(_ loss: LinkLoss) {}
    }
}
