// Fault injection: tests switch these protocol bugs on one at a time, to prove that the simulator's checks
// can fail. The protocol tests for one with `fault.isInjected.epochReused`. In a release build that is the
// constant `false`, so the compiler drops the faulty branch and its name.

#if DEBUG
    /// An injected protocol bug. The tables name the safety (S) or liveness (L) invariant in Invariants.md
    /// that must detect each one, which the tests verify.
    ///
    /// Membership and keys:
    ///
    /// | fault | what is wrong | noticed by |
    /// |---|---|---|
    /// | `lowerVersionAccepted` | an older alive record replaces a newer one | S1 |
    /// | `epochReused` | a start does not raise the epoch on disk | S1 |
    /// | `recordMadeForAnother` | a node signs a fresh record for a member it heard from | S2 |
    /// | `deadRevivedBySync` | a table that calls a dead member alive is believed | S3 |
    /// | `frameRevivesTheDead` | hearing from a dead member makes it alive without a new incarnation | S3 |
    /// | `datagramOverfull` | packing ignores the 1200 bytes | S11 |
    /// | `rumourToItsSubject` | a member's own alive rumour is sent to it | S11 |
    /// | `relayUnbounded` | probes relayed for others are not bounded | S11 |
    /// | `selfInTable` | our own record is taken into our table | S2 |
    /// | `replayedAckAccepted` | an ack counts without its nonce | S12 |
    /// | `suspicionNeverEnds` | a suspect is never declared dead | L1 |
    /// | `deadForgottenAtOnce` | a dead member is not redialled | L6 |
    /// | `seedsTriedOnce` | a seed that does not answer is given up | L6 |
    /// | `neverRefutes` | a node lets others call it suspect or dead | L6 |
    /// | `refutesWithoutRaise` | a refutation keeps its incarnation | L6 |
    /// | `noAntiEntropy` | tables are never compared | L6 |
    /// | `clonesBothStay` | no clone exits | L1 |
    /// | `rollbackNotNoticed` | a restored snapshot continues with its old epoch | L1 |
    /// | `restartSaysLeft` | a restarting node says that it left | S2 |
    /// | `keyUsedTooEarly` | a key is used before every live node holds it | L5 |
    /// | `keyRetiredTooEarly` | a key is retired while a member lacks its successor | L5 |
    /// | `deniedLetIn` | a denied node's frames are accepted | S12 |
    /// | `forgeryAccepted` | a record is believed without a valid signature (the runtime's check) | S2 |
    ///
    /// Jobs:
    ///
    /// | fault | what is wrong | noticed by |
    /// |---|---|---|
    /// | `lowerTermObeyed` | an order under a lower term is carried out | S8 |
    /// | `termUsedBeforeDisk` | a coordinator speaks before its term is on disk | S8 |
    /// | `termsByCounter` | terms are compared by their counters alone | L2 |
    /// | `loserStaysCoordinator` | whoever lost the term continues coordinating | L2 |
    /// | `nobodyTakesOver` | a record replica does not replace a dead coordinator | L3 |
    /// | `acknowledgedOnOneDisk` | a job counts as on two disks before a record replica confirmed | S10 |
    /// | `keepersNeverReplaced` | a dead record replica stays record replica | S10 |
    /// | `outputsNeverCopiedAgain` | a mosaic whose replica node died stays on one disk | S10 |
    /// | `booksNeverCompared` | what rumours missed is never found | S10 |
    /// | `manifestOrderIgnored` | a lower manifest replaces a higher one | S7 |
    /// | `cancelNamesNoRun` | a cancel is obeyed by a later run | S7 |
    /// | `deletedJobsReturn` | a node that was away brings a deleted job back | S7 |
    /// | `digestLostInMerge` | a record replica drops a digest that it was told | S6 |
    /// | `doneForgottenAtTakeOver` | a record replica that takes over forgets what is done | S6 |
    /// | `lostBlobsIgnored` | a done task that nobody holds is not recomputed | S5 |
    /// | `mismatchAccepted` | a blob that does not match its digest counts as held | S5 |
    /// | `assembledWithHoles` | a job with a task missing is assembled | S9 |
    /// | `claimNeverExpires` | a silent node keeps its tasks | S4 |
    /// | `releasedTasksLost` | what a node gives up becomes nobody's | S4 |
    /// | `lateGrantAccepted` | a grant is taken over 2 s after its request | S4 |
    /// | `oldHeartbeatObeyed` | a heartbeat of a lower sequence replaces a later one | S12 |
    /// | `pullsUnbounded` | results are pulled without a bound | S11 |
    /// | `speculationUncapped` | speculation takes any share of the CPU | S13 |
    /// | `tooManyCopies` | a task is copied to every idle node | S13 |
    /// | `idleNeverAsks` | an idle node does not ask for work | L7 |
    /// | `contentsNeverCopied` | outputs move to new nodes without their request and plan | L9 |
    /// | `leaversCountOnLeavers` | a node leaves because another that leaves has the files | S15 |
    /// | `sheetGapsIgnored` | a mosaic is complete though one of its sheets is not | L9 |
    /// | `sheetsOutliveDeletion` | the sheets of a deleted mosaic stay | L10 |
    /// | `guestsTakeRoles` | guests coordinate, keep and hold like other nodes | S16 |
    /// | `oldJobsForgotten` | a start passes over jobs and deletions of long ago | S10 |
    /// | `damagedCopiesCount` | a node with a damaged copy stays a replica node | S10 |
    /// | `completeWithoutReplica` | a job is complete while its files are on one node | S17 |
    /// | `badDisksCount` | a replica in a missing folder counts for "can I lose a node now?" | S18 |
    /// | `requirementsIgnored` | that answer ignores the memory, Python and scenes that jobs need | S18 |
    /// | `trimmedUnconfirmed` | a surplus replica is deleted before others confirm theirs | S19 |
    /// | `uncheckedCopiesCount` | a node vouches for a replica without reading it | S20 |
    /// | `resultsNeverReturn` | a failed run hides the outputs of an earlier one for good | L12 |
    /// | `surplusCopiesStay` | surplus replicas are never deleted | L13 |
    /// | `missingLinkUnnamed` | a job does not say that it has no connection to the nodes it needs | L14 |
    /// | `resultsAwaitedForEver` | a job that waits for another's result does not notice its end | L15 |
    /// | `stagesOutliveParents` | a stage continues after its parent was cancelled | L15 |
    /// | `otherSnapshotAccepted` | a version stays whose job has read other files than its check | N6 |
    /// | `namedInputsIgnored` | a name is current although its input has a newer version | N6 |
    /// | `failedChecksForgotten` | a schedule whose checks fail shows no error | N7 |
    public enum DeliberateFault: String, CaseIterable, Sendable {
        case lowerVersionAccepted, epochReused, recordMadeForAnother, deadRevivedBySync, frameRevivesTheDead
        case datagramOverfull, rumourToItsSubject, relayUnbounded, selfInTable, replayedAckAccepted
        case suspicionNeverEnds, deadForgottenAtOnce, seedsTriedOnce, neverRefutes, refutesWithoutRaise
        case noAntiEntropy, clonesBothStay, rollbackNotNoticed, restartSaysLeft
        case keyUsedTooEarly, keyRetiredTooEarly, deniedLetIn, forgeryAccepted

        case lowerTermObeyed, termUsedBeforeDisk, termsByCounter, loserStaysCoordinator, nobodyTakesOver
        case acknowledgedOnOneDisk, keepersNeverReplaced, booksNeverCompared
        case outputsNeverCopiedAgain, manifestOrderIgnored, cancelNamesNoRun, deletedJobsReturn
        case digestLostInMerge, doneForgottenAtTakeOver
        case lostBlobsIgnored, mismatchAccepted, assembledWithHoles
        case claimNeverExpires, releasedTasksLost, lateGrantAccepted, oldHeartbeatObeyed
        case pullsUnbounded, speculationUncapped, tooManyCopies, idleNeverAsks
        case contentsNeverCopied, leaversCountOnLeavers, sheetGapsIgnored, sheetsOutliveDeletion
        case guestsTakeRoles, oldJobsForgotten, damagedCopiesCount, completeWithoutReplica
        case badDisksCount, requirementsIgnored, trimmedUnconfirmed, resultsNeverReturn, surplusCopiesStay
        case uncheckedCopiesCount, missingLinkUnnamed, resultsAwaitedForEver, stagesOutliveParents
        case otherSnapshotAccepted, namedInputsIgnored, failedChecksForgotten
    }
#else
    /// A type without values: no fault can be switched on.
    public enum DeliberateFault: Hashable, Sendable {}
#endif

/// Tells by a fault's name whether it is switched on.
@dynamicMemberLookup public struct FaultSwitch {
    @usableFromInline let fault: DeliberateFault?

    @inlinable init(_ fault: DeliberateFault?) { self.fault = fault }

    /// Returns whether the fault with this name is switched on.
    @inlinable @inline(__always) public subscript(dynamicMember name: StaticString) -> Bool {
        #if DEBUG
            guard let fault else { return false }
            return fault.rawValue == name.description
        #else
            false
        #endif
    }
}

extension DeliberateFault? {
    /// Tests for a fault by name, as in `fault.isInjected.epochReused`.
    @inlinable @inline(__always) public var isInjected: FaultSwitch { FaultSwitch(self) }
}
