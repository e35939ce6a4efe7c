import Basics
import Cluster
import Engine
import Files
import Foundation
import Journals
import NodeWork
import Plans
import Requests

/// Migrates the list of hosts that may receive the node's HTTP credentials. It collects the hosts named by
/// jobs that releases up to 0.5.0 stored, so that they keep receiving the credentials.
struct InheritedHosts {
    private static let valueName = "inherited hosts"

    let journal: Journal

    /// Reads the jobs only at the first start after the upgrade, so that later jobs never count.
    ///
    /// - Parameter hasRunBefore: is false for a new journal, whose jobs were recovered from their mosaics.
    func load(hasRunBefore: Bool) throws -> CredentialHosts {
        let stored = try journal.value(Self.valueName).map { String(decoding: $0, as: UTF8.self) }
        let list = try stored ?? (hasRunBefore ? scan().sorted().joined(separator: " ") : "")
        if stored == nil { try journal.setValue(Self.valueName, Array((list + " ").utf8), isEssential: true) }
        return CredentialHosts(changes: Dictionary(list.split(separator: " ").map { (String($0), 1) }) { $1 })
    }

    private func scan() throws -> Set<String> {
        var hosts: Set<String> = []
        for digest in try journal.jobsWithContents().flatMap(journal.contents) {
            guard let bytes = try journal.content(digest), mayNameServers(bytes) else { continue }
            // A content is either a plan or a request.
            let content = try? JobContent(reading: bytes)
            let request =
                content?.request ?? (try? JSONDecoder().decode(MosaicRequest.self, from: Data(bytes)))
            let files = content?.plan.scenes.flatMap(\.addresses) ?? []
            hosts.formUnion(((request?.addresses ?? []) + files).compactMap(CredentialHost.of))
        }
        return hosts
    }

    private func mayNameServers(_ json: [UInt8]) -> Bool {
        let text = String(decoding: json, as: UTF8.self)
        return ["://", ":\\/\\/", "/vsi"].contains { text.containsBytes(of: $0) }
    }
}
