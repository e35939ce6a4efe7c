import Foundation
import HTTP
import Mosaic

// Where a service's answers may lead: to any public server, and into a private network only when the service
// is in one. Whoever writes an item could else have this machine ask, or jobs read, what only it reaches.

extension Catalogue {
    /// Whether an address may only be a public server's: it was not set up with the service, but came from
    /// there.
    func isForeign(_ address: URL?) async -> Bool {
        let homes = [service.url, service.files ?? ""].map { URL(string: $0)?.host?.lowercased() }
        if let host = address?.host?.lowercased(), homes.contains(host) { return false }
        return await !livesPrivately()
    }

    private func livesPrivately() async -> Bool {
        await isPrivate(URL(string: service.url)?.host ?? "")
    }

    /// Leaves out scenes with a file at an address of a private network.
    func withoutPrivateFiles(_ findings: Findings) async -> Findings {
        var servers: [Substring: Bool] = [:]
        /// One look a server: searches bring thousands of files.
        func mayBePublic(_ href: String) -> Bool {
            let parts = href.split(separator: "/", maxSplits: 2)
            guard parts.count > 1, parts[0].lowercased().hasPrefix("http") else { return true }
            if let known = servers[parts[1]] { return known }
            let isPublic = URL(string: "http://\(parts[1])")?.host.map(PublicAddress.mayBe) ?? false
            servers[parts[1]] = isPublic
            return isPublic
        }
        let suspects = findings.scenes.filter { !$0.bands.values.map(\.href).allSatisfy(mayBePublic) }
        guard !suspects.isEmpty, await !livesPrivately() else { return findings }
        var rest = findings
        let names = Set(suspects.map(\.id))
        rest.scenes.removeAll { names.contains($0.id) }
        rest.leftOut += suspects.map { "\(RequestError.quoted($0.id)) refers to a file in a private network" }
        return rest
    }
}
