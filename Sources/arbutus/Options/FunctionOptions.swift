import ArgumentParser
import Basics
import Engine
import Foundation
import Functions
import Plans
import Platform
import Requests
import Scenes

/// The options that say how this machine runs a request's Python function. They are not part of the request.
struct FunctionOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Python interpreter that runs the function on this machine (default: python3).", valueName: "path"
        ),
        completion: .file())
    var python: String?

    @Flag(
        help:
            """
            Allow the --request file to run the Python function that it names. The function runs with \
            your permissions.
            """
    )
    var allowFunction = false

    /// Returns the processes for the request's function, or nil if it has none.
    ///
    /// - Throws: `RequestError` if the interpreter or a file of the function is missing.
    func host(for request: MosaicRequest, slots: Int) throws -> FunctionHost? {
        guard request.function != nil else { return nil }
        let setup = try PythonSetup(
            unconfined: HomeFolder.path(python ?? "python3"), folder: NSTemporaryDirectory())
        return try FunctionHost(request, PythonPool(setup, slots: slots))
    }
}

/// Runs a request's function on this machine, with the rights of the user.
struct FunctionHost: Sendable {
    let pool: PythonPool
    let session: FunctionSession
    private let program: PlannedFunction.Program

    init(_ request: MosaicRequest, _ pool: PythonPool) throws {
        self.pool = pool
        program = try FunctionFiles.program(of: request, readsPaths: true)
        session = FunctionSession(program, in: pool, log: Self.show)
    }

    /// Writes what a function has printed to stderr, marked as its own.
    static func show(_ text: String) {
        if Terminal.canRedraw { Terminal.write("\r\u{1B}[2K", to: .standardError) }
        Terminal.say(Terminal.lines(text, after: "function: "))
    }

    /// Tries the function on a sample, and returns the request with the description of its outputs.
    func probed(_ request: MosaicRequest, on sample: [UInt8], memory: Int) throws -> (
        MosaicRequest, [JobWarning]
    ) {
        var request = request
        let (probe, warnings) = try session.probe(sample, for: request, memory: memory)
        request.functionProbe = probe
        return (request, warnings)
    }

    /// Probes the function on the plan of its input, and returns the request and the plan of the whole job.
    func applied(to input: MosaicPlan, of request: MosaicRequest, from sources: PlanSources, memory: Int)
        throws
        -> (MosaicRequest, MosaicPlan)
    {
        let sample = try FunctionChunks(input, of: request, from: sources).sample().bytes
        let (request, warnings) = try probed(request, on: sample, memory: memory)
        var plan = try input.applying(
            program, of: request, environment: session.environment?.fingerprint ?? 0)
        if !warnings.isEmpty { plan.jobWarnings = (plan.jobWarnings ?? []) + warnings }
        return (request, plan)
    }
}

extension MosaicRequest {
    /// Reads the source file of `function` into the request, and keeps only its name.
    ///
    /// - Throws: `RequestError` if it cannot be read.
    mutating func embedFunctionSource() throws {
        guard let function, functionCode == nil, let colon = function.lastIndex(of: ":") else { return }
        let path = HomeFolder.path(String(function[..<colon]))
        functionCode = PlannedModel.inlinePrefix + (try FunctionFiles.content(at: path)).base64EncodedString()
        self.function = (path as NSString).lastPathComponent + function[colon...]
    }

    /// Reads the function's files into the request, because nodes read none of their own paths for it.
    ///
    /// - Throws: `RequestError` if one cannot be read, or they are too large.
    mutating func embedFunctionFiles() throws {
        guard function != nil else { return }
        var total = (functionCode?.utf8.count ?? 0) / 4 * 3
        functionFiles = try functionFiles?.mapValues { source in
            let content = try FunctionFiles.content(at: source)
            total += content.count
            guard total <= Self.maxFunctionBytes else {
                throw RequestError(
                    "the function and its files exceed \(Self.maxFunctionBytes >> 20) MiB, which is the "
                        + "limit of a request; install large data as a package on the nodes, or use "
                        + "arbutus run")
            }
            return PlannedModel.inlinePrefix + content.base64EncodedString()
        }
    }
}
