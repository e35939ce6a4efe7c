import Cluster
package import Engine
import Logging
import NodeDisk
import NodeState
package import Requests
import Scenes
package import Threads

/// Runs the inquiries of clients and schedules under the protection of the `CrashGuard`.
extension NodeResources {
    /// Runs work that reads a request's inputs for the current client. It must call `tryInChild` before it
    /// opens a scene.
    ///
    /// - Throws: `InquiryFailure`, `InputCrash`, and what `work` throws.
    package func inquire<Value: Sendable>(
        about request: MosaicRequest, for owner: InquiryQueue.Owner = CurrentClient.owner(),
        _ work: @escaping @Sendable (Inquiry) throws -> Value
    ) async throws -> Value {
        try await inquiries.run(for: owner) { [self, followsDeath = CurrentClient.followsDeath] inquiry in
            try reading(request, isDistrusted: followsDeath) { try work(inquiry) }
        }
    }

    /// Runs work that decodes a file which the current client has uploaded.
    package func inquire<Value: Sendable>(
        upload bytes: [UInt8], as trial: Trial, _ options: MosaicRequest,
        _ work: @escaping @Sendable () throws -> Value
    ) async throws -> Value {
        try await inquiries.run(for: CurrentClient.owner()) {
            [self, followsDeath = CurrentClient.followsDeath] _ in
            try reading(CrashGuard.hash(bytes), isDistrusted: followsDeath) {
                try tryInChild(trial, of: options, upload: bytes)
                return try work()
            }
        }
    }

    /// Runs the part of an inquiry that reads a request's inputs.
    package func reading<Value>(
        _ request: MosaicRequest, isDistrusted: Bool = false, _ body: () throws -> Value
    )
        throws -> Value
    {
        try request.checkDisks()
        return try reading(CrashGuard.hash(of: request), isDistrusted: isDistrusted) {
            // The search itself opens the files that define its area.
            if request.hasPendingSearch, !request.addresses.isEmpty { try tryInChild(.area, of: request) }
            return try body()
        }
    }

    func reading<Value>(_ inputs: UInt32?, isDistrusted: Bool = false, _ body: () throws -> Value) rethrows
        -> Value
    {
        try crashes.reading(inputs, isMarked: disks.disks[.journal] == .ok, isDistrusted: isDistrusted, body)
    }

    /// Lets a child process read what this thread is about to read, if that may crash the node.
    ///
    /// - Throws: `InputCrash`, and the errors of reading.
    package func tryInChild(
        _ trial: Trial, of request: MosaicRequest, scope: PlanScope = .job, upload: [UInt8] = []
    )
        throws
    {
        try crashes.ifSuspicious(kind: trial.kind) {
            logger.info("trying a request in a separate process first, because its inputs may crash a node")
            if request.function != nil, case .preview = trial { try Inquiry.current?.awaitFunctionTurn() }
            let providers =
                if case .identifiers = trial { scenes.localProviders } else {
                    try scenes.fileProviders(of: request)
                }
            var order = PlanningOrder(request, providers, on: localID, fingerprint: fingerprint)
            (order.scope, order.trial) = (scope, trial)
            _ = try isolation.plan(
                order, upload: upload, signer: scenes.services, progress: { _ in Inquiry.current?.advance() },
                isStopped: { Inquiry.isStopped })
        }
    }
}
