import Basics
import Foundation
import HTTP
import Requests

// Guards against server-side request forgery. A catalogue's responses may refer to a private network only if
// the catalogue is in one. Otherwise an item's author could make this machine read internal URLs.

extension Catalogue {
    /// Returns whether a URL must resolve to a public server, because a public catalogue supplied it and its
    /// host is not configured for the service.
    func mustBePublic(_ address: URL?) async -> Bool {
        let configuredHosts = [service.url, service.files ?? ""].map { URL(string: $0)?.host?.lowercased() }
        if let host = address?.host?.lowercased(), configuredHosts.contains(host) { return false }
        return await !isInPrivateNetwork()
    }

    private func isInPrivateNetwork() async -> Bool {
        await isPrivate(URL(string: service.url)?.host ?? "")
    }

    /// Leaves out scenes with a file at an address of a private network.
    func withoutPrivateFiles(_ findings: SearchResults) async -> SearchResults {
        var servers: [Substring: Bool] = [:]
        /// Checks each host only once, because a search returns thousands of files.
        func mayBePublic(_ href: String) -> Bool {
            let parts = href.split(separator: "/", maxSplits: 2)
            guard parts.count > 1, parts[0].lowercased().hasPrefix("http") else { return true }
            if let known = servers[parts[1]] { return known }
            let isPublic = URL(string: "http://\(parts[1])")?.host.map(PublicAddress.mayBePublic) ?? false
            servers[parts[1]] = isPublic
            return isPublic
        }
        let suspects = findings.scenes.filter { !$0.bands.values.map(\.href).allSatisfy(mayBePublic) }
        guard !suspects.isEmpty, await !isInPrivateNetwork() else { return findings }
        var rest = findings
        let names = Set(suspects.map(\.id))
        rest.scenes.removeAll { names.contains($0.id) }
        rest.leftOut += suspects.map { "\(RequestError.quoted($0.id)) refers to a file in a private network" }
        return rest
    }
}
