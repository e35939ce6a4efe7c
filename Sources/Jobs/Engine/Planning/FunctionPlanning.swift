public import Basics
public import Functions
public import Plans
public import Requests
import Threads

/// Adds a user's function to the plan of its input, once a client has probed it (Functions.md).
extension MosaicPlan {
    /// Returns the plan whose tasks pass this plan's outputs through the request's function.
    ///
    /// - Parameter environment: the fingerprint of the Python environment that runs the tasks.
    /// - Throws: `RequestError` if the request has no probe; `PlanError` if the outputs do not fit the job.
    public func applying(_ program: PlannedFunction.Program, of request: MosaicRequest, environment: UInt64)
        throws
        -> MosaicPlan
    {
        guard let probe = request.functionProbe else {
            throw RequestError(MosaicRequest.lacksProbe)
        }
        var function = PlannedFunction(input: self, of: request)
        (function.program, function.probe, function.environment) = (program, probe, environment)
        let variables = probe.outputs.map {
            OutputLayer($0, of: request, inputs: layers, sampled: SampledRange.range(of: $0))
        }
        let samples = Dictionary(probe.outputs.map { ($0.name, $0.quantiles ?? []) }) { first, _ in first }
        let stored = try request.assigningStorage(to: variables, samples: samples)
        var plan = try applying(function, giving: stored.outputs)
        if !stored.warnings.isEmpty { plan.jobWarnings = (plan.jobWarnings ?? []) + stored.warnings }
        for text in (probe.warnings ?? []).prefix(10) {
            let warning = JobWarning(.function, String(text.prefix(1000)).onOneLine)
            plan.jobWarnings = (plan.jobWarnings ?? []) + [warning]
        }
        return plan
    }
}

extension FunctionSession {
    /// Tries the function on a sample, and returns its description and the warnings about it.
    ///
    /// - Throws: `FunctionFailure`; `RequestError` for an invalid output.
    public func probe(
        _ sample: [UInt8], for request: MosaicRequest, memory: Int,
        isStopped: @escaping () -> Bool = { false }
    ) throws -> (
        probe: FunctionProbe, warnings: [JobWarning]
    ) {
        // The sample has a small fraction of a chunk's pixels, so an endless loop shows sooner.
        let timeout = request.functionTimeout ?? MosaicRequest.defaultFunctionTimeout
        let limits = FunctionProcess.Limits(
            bytes: memory, seconds: min(timeout, max(60, timeout / 10)), isStopped: isStopped)
        do {
            let (probe, warnings) = try withProcess(for: nil, limits) { try $0.probe(sample) }
            return (probe, warnings.map { JobWarning(.function, $0) })
        } catch let failure as FunctionFailure {
            throw FunctionFailure(
                "the function failed in a trial run: \(failure)", traceback: failure.traceback)
        }
    }

    /// Probes the function within a node's memory limit, for a client that has no Python.
    public func probeOnNode(_ sample: [UInt8], for request: MosaicRequest, isStopped: @escaping () -> Bool)
        throws -> FunctionProbe
    {
        let wanted = request.functionMemory.map { Int($0 * 1e6) } ?? 1 << 30
        let memory = min(wanted + 4 * sample.count, MemoryBudget.shared.capacity / 2)
        return try MemoryAccount.holding(memory, for: "trying the function") {
            var (probe, warnings) = try self.probe(sample, for: request, memory: memory, isStopped: isStopped)
            probe.warnings = warnings.isEmpty ? nil : warnings.map(\.text)
            return probe
        }
    }
}

extension JobContent {
    /// Returns the content with the function of the submitted request, whose code this content's request
    /// lacks.
    ///
    /// - Throws: `RequestError` if the request names files of a node; `PlanError`.
    public func applyingFunction(of submitted: MosaicRequest, environment: UInt64, warnings: [JobWarning])
        throws
        -> JobContent
    {
        var content = self
        let program = try FunctionFiles.program(of: submitted, readsPaths: false)
        content.plan = try plan.applying(program, of: submitted, environment: environment)
        content.warn(warnings)
        return content
    }
}
