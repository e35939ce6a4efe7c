import Cluster
import TestSupport
import Testing
import Threads
import Transport

@testable import NodeRuntime
@testable import NodeState

/// Tests node discovery: resolving seed names, diagnosing failed connections and choosing the local address.
struct NodeDiscoveryTests {
    private func addresses(_ texts: String...) -> [Address] { texts.map { Address($0 + ":7480") } }

    @Test func aSeedNameIsExpandedWhenItHasSeveralAddressesOrChanges() {
        var names = SeedNames(addresses("nodes"))
        expectEqual(names.found { _ in addresses("10.0.0.1", "[fd00::1]") }, [])
        expectEqual(names.found { _ in addresses("10.0.0.2") }, addresses("10.0.0.2"))
        expectEqual(names.found { _ in addresses("10.0.0.2", "10.0.0.3") }, addresses("10.0.0.2", "10.0.0.3"))
        expectEqual(names.found { _ in [] }, addresses("10.0.0.2", "10.0.0.3"), "the name server is away")
        expectEqual(names.found { _ in (10..<99).flatMap { addresses("10.0.0.\($0)") } }.count, 8)
        expectEqual(Port(Address("127.0.0.7:7480")).addresses, addresses("127.0.0.7"))
    }

    @Test func aKeyMismatchMeansLockedOutOnlyAtASeed() throws {
        let (missed, address) = (MissedDials(), Address("vm2:7480"))
        let now = NodeClock.Instant(sinceBoot: .zero)
        missed.failed(address, .handshake(.noCommonKey), at: now - MissedDials.timeout)
        let alone = try unwrap(
            missed.isolationReason(seeking: [.member(NodeID(short: 2), address)], at: now))
        expectTrue(!alone.isShutOut && !alone.reason.contains("Copy the key"))
        expectEqual(missed.isolationReason(seeking: [.seed(address)], at: now)?.isShutOut, true)
        expectEqual(missed.isolationReason(seeking: [], at: now), nil)
    }

    @Test func theAddressOfAMachineIsOneThatOthersReach() {
        let all = [
            ("lo", "127.0.0.1"), ("docker0", "172.17.0.1"), ("eth0", "[fe80::1%eth0]"), ("eth0", "10.0.0.7"),
            ("ib0", "10.1.0.7"),
        ]
        expectEqual(MachineAddress.choose(named: ["10.1.0.7"], among: all, route: "eth0"), "10.1.0.7")
        expectEqual(MachineAddress.choose(named: ["127.0.1.1"], among: all, route: "eth0"), "10.0.0.7")
        expectEqual(MachineAddress.choose(named: ["203.0.113.9"], among: all, route: "eth0"), "10.0.0.7")
        expectEqual(MachineAddress.choose(named: [], among: [all[0], all[2]], route: nil), "127.0.0.1")
    }
}
