import Cluster
import Files
import Logging
import Threads

/// Maintains the list of the servers that get the nodes' HTTP credentials.
struct CredentialHostList: Sendable {
    let loop: NodeLoop
    let confirmations: ChangeConfirmations
    let logger: Logger

    /// Applies the stored list at the start, and logs where credentials may go.
    func restore(from keys: KeyTable) {
        NodeCredentials.setJobHosts(keys.hosts.listed)
        guard let credentials = NodeCredentials.current, !credentials.names.isEmpty else { return }
        let hosts = credentials.configuredHosts.union(credentials.jobHosts).sorted()
        logger.notice(
            """
            the credentials in \(credentials.names.joined(separator: ", ")) are sent only to the hosts \
            named in work.credential_hosts, in sources, or in admins' jobs: \
            \(hosts.isEmpty ? "none so far" : hosts.joined(separator: ", "))
            """)
    }

    /// Adds the servers of an admin's job to the list, and waits until the other nodes have them.
    func allowHosts(of addresses: [String], by job: JobID) {
        guard let credentials = NodeCredentials.current else { return }
        let hosts = Set(addresses.compactMap(CredentialHost.of)).subtracting(credentials.jobHosts).sorted()
        guard !hosts.isEmpty, loop.readStateBlocking(within: .seconds(30), { $0.isOfAdmin(job) }) == true
        else {
            return
        }
        let request = KeyRequest.addHosts(hosts)
        loop.post(.keys(request))
        logger.info("job \(job): \(request.summary)")
        do { _ = try BlockingFuture.run { try await confirmations.ofKeys() } } catch {
            logger.warning("\(error)")
        }
    }
}
