import API
import Cluster
import HTTPTypes
import TestSupport
import Testing

@testable import NodeRuntime
@testable import Web

/// Tests which URLs of the members' web UIs are given to local and to remote clients.
@Suite(.tags(.sockets)) struct PageAddressTests {
    private static func facts(_ web: String?, pages: String? = nil) -> NodeFacts {
        NodeFacts(
            node: "", name: nil, version: "", load: 0, cores: 1, memory: 0, memoryLimit: 1, slots: 1,
            running: 0, queued: 0, coordinates: 0, uptime: 0, web: web, pages: pages, share: nil,
            shareState: nil, room: nil, steals: [])
    }

    /// Returns a member's details as a node at 10.0.0.1 reports them to a client.
    private func offered(_ facts: NodeFacts, at address: String, to reader: ClientLocation) -> NodeFacts {
        facts.offered(to: reader, at: Address(address), beside: Address("10.0.0.1:7480"))
    }

    /// Returns the URL of a member's web UI that the client gets.
    private func offered(
        at address: String, host: String, advertised: String? = nil, to reader: ClientLocation
    ) -> String? {
        var place = WebEndpoint()
        place.listener = (host, 8480)
        (place.clusterAddress, place.advertised) = (address, advertised)
        return offered(Self.facts(place.address, pages: advertised), at: address, to: reader).pages
    }

    @Test func aLoopbackAddressIsForReadersOnThatMachine() {
        expectEqual(offered(at: "10.0.0.1:7481", host: "127.0.0.1", to: .here), "http://127.0.0.1:8480")
        expectEqual(offered(at: "127.0.0.1:7481", host: "::1", to: .here), "http://[::1]:8480")
        expectEqual(offered(at: "10.0.0.1:7481", host: "127.0.0.1", to: .elsewhere), nil)
        expectEqual(offered(at: "10.0.0.2:7480", host: "127.0.0.1", to: .here), nil)
    }

    @Test func allAddressesOfAMachineBecomeTheOneThatNodesUse() {
        expectEqual(offered(at: "vm2:7480", host: "0.0.0.0", to: .elsewhere), "http://vm2:8480")
        expectEqual(offered(at: "[fe80::2]:7480", host: "::", to: .elsewhere), "http://[fe80::2]:8480")
        expectEqual(offered(at: "", host: "0.0.0.0", to: .here), nil)
        expectEqual(offered(at: "[fd00::2]:7480", host: "0.0.0.0", to: .elsewhere), nil)
        expectEqual(offered(at: "127.0.0.1:7481", host: "0.0.0.0", to: .elsewhere), nil)
    }

    @Test func whatTheOperatorSaysIsOfferedToEverybody() {
        let url = "https://vm2.example.org"
        expectEqual(offered(at: "10.0.0.2:7480", host: "127.0.0.1", advertised: url, to: .elsewhere), url)
        let published = "http://127.0.0.1:8482"
        expectEqual(
            offered(at: "vm2:7480", host: "0.0.0.0", advertised: published, to: .elsewhere), published)
        let script = "javascript:alert(1)"
        expectEqual(
            offered(at: "vm2:7480", host: "0.0.0.0", advertised: script, to: .here), "http://vm2:8480")
    }

    @Test func aProxyReadsForSomebodyElse() {
        func reader(_ host: String, _ fields: HTTPFields = [:]) -> ClientLocation {
            ClientLocation(
                HTTPRequest(method: .get, scheme: "http", authority: host, path: "/", headerFields: fields))
        }
        expectEqual(reader("localhost:8480"), .here)
        expectEqual(reader("10.0.0.1:8480"), .elsewhere)
        expectEqual(reader("127.0.0.1:8480", [.forwardedProto: "https"]), .elsewhere)
    }
}
