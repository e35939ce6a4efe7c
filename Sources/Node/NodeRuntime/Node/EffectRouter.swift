import Cluster
import Files
import Logging
import NodeState
import NodeWork
import Synchronization
import Transfers
import Transport

/// Hands each effect of the protocol to the part of the node that carries it out. It runs on the protocol's
/// thread, so no part may block.
struct EffectRouter: Sendable {
    let loop: NodeLoop
    let network: NodeNetwork
    let permits: NodePermits
    let schedules: ScheduleRunner
    let facts: FactWriter
    let lifecycle: NodeLifecycle
    let endpoints: NodeEndpoints
    let waiters: Waiters
    let nodeLog: NodeLog
    let shell: JobShell
    let directory: JobDirectory
    let queryHandler: NodeQueryHandler
    let startTimes: JobStartTimes
    let computedTasks: ComputedTaskLog
    let scrubber: Scrubber
    let logger: Logger

    func perform(_ effect: Effect) {
        switch effect {
        case .sendDatagram(let datagram, let address): network.links.send(datagram, to: address)
        case .lookUp(let address): network.transport.forget(address)
        case .sendFrame(let frame, let peer): network.links.send(frame, to: peer)
        case .dial(let target): network.links.dial(target)
        case .testAddress(let address, let peer): network.links.test(address, of: peer)
        case .dialBack(let peer, let address): network.links.dialBack(peer, at: address)
        case .rateLink(let peer): network.gauge.measure(peer)
        case .closeLink(let peer): network.transport.close(peer)
        case .sign(let claim):
            endpoints.web.withLock { $0.clusterAddress = claim.address.text }
            lifecycle.noteDrain(claim.engine?.isDraining == true)
            nodeLog.signed(claim)
            loop.post(.signed(network.links.sign(claim)))
            // This node may have dropped a conflicting address since the last member joined.
            nodeLog.reviewMembers(loop)
        case .persist(let fact, let ticket): facts.persist(fact, ticket: ticket)
        case .publish(let change):
            nodeLog.published(change, loop)
            network.memberChanged(change)
            queryHandler.memberChanged(change)
            loop.ask { [histories = shell.histories] node in
                histories.recordName(node.membership.table[change.id]?.record.claim.name ?? "", of: change.id)
            }
        case .useKeys(let keys):
            NodeCredentials.setJobHosts(keys.hosts.listed)
            network.use(keys)
        case .keysRefused(let refusal):
            logger.debug("keys: \(refusal)")
            waiters.keysRefused(refusal)
        case .job(let action): perform(action)
        case .permit(let action): permits.perform(action)
        case .name(let action): schedules.perform(action)
        case .ready:
            lifecycle.noteReady()
            loop.ask { [nodeLog] _ in nodeLog.timeline.withLock { $0.hasTriedSeeds = true } }
        case .refusedOutdated(let record): logger.warning("\(ClusterWarning(outdated: record).text)")
        case .dropped(_, .loopbackAddress): nodeLog.warn(.loopbackPeer)
        case .dropped(let peer, let reason): logger.debug("dropped a message from node \(peer): \(reason)")
        case .exit(let reason): lifecycle.handleExit(reason)
        }
    }

    private func perform(_ action: JobAction) {
        queryHandler.note(action)
        switch action {
        case .acknowledged(let job, let request, let copies):
            waiters.submitted(Waiters.Submission(job: job, request: request), .success(copies))
        case .refused(let job, let request, let refusal):
            waiters.submitted(Waiters.Submission(job: job, request: request), .failure(refusal))
        case .answered(_, let number, let answer): waiters.answered(number, answer)
        case .conflict(let job, let task, let one, let other):
            logger.error(
                "job \(job): task \(task) has two different results, \(one) and \(other); the job fails")
        case .drop(let peer, let reason):
            logger.warning("closed the session with node \(peer): \(reason)")
            network.transport.close(peer)
        case .drained(let isWhole): lifecycle.noteDrained(isWhole: isWhole)
        case .changed(let header):
            nodeLog.job(header, isCoordinated: header.term.node == shell.resources.localID)
            startTimes.headerChanged(header)
            shell.perform(action)
            directory.changed(header)
        case .erase(let header):
            if !shell.eraser.isErased(header.id) { computedTasks.forget(header.id) }
            shell.perform(action)
        case .checkOutputs(let job, let question): scrubber.check(question, about: job)
        default: shell.perform(action)
        }
    }
}
