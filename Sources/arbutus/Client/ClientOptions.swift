import ArgumentParser
import Client
import Engine
import Foundation
import Mosaic
import Threads

/// Which nodes a client command talks to.
struct ClientOptions: ParsableArguments {
    @Option(
        name: .customLong("node"),
        help: ArgumentHelp(
            "Address of a node; repeat for fallbacks (default: $ARBUTUS_NODES, or "
                + "http://127.0.0.1:8480).", valueName: "url"))
    var nodes: [String] = []

    @Option(
        help: ArgumentHelp(
            "File with the nodes' web token (default: $ARBUTUS_TOKEN).", valueName: "file"),
        completion: .file())
    var tokenFile: String?

    /// The nodes to ask, in order.
    ///
    /// - Throws: `SettingsError` for an address that is none.
    func addresses(_ environment: [String: String]) throws -> [NodeURL] {
        var texts = nodes
        if texts.isEmpty, let list = environment["ARBUTUS_NODES"] {
            texts = list.split { $0 == "," || $0.isWhitespace }.map(String.init)
        }
        guard !texts.isEmpty else { return [.local] }
        return try texts.map { text in
            do { return try NodeURL(text) } catch { throw SettingsError("\(error)") }
        }
    }

    /// The token to show; nil: none.
    ///
    /// - Throws: `SettingsError` when the file cannot be read, or others may read it.
    func token(_ environment: [String: String]) throws -> String? {
        if let tokenFile { return try SecretFile.text(tokenFile, called: "token") }
        return environment["ARBUTUS_TOKEN"].flatMap { $0.isEmpty ? nil : $0 }
    }

    /// Runs `body` with a client.
    ///
    /// - Parameter stopping: called when Ctrl-C is pressed, on another thread.
    /// - Throws: what `body` throws, and `ClientStopped` after Ctrl-C.
    func run<T: Sendable>(
        stopping: @escaping @Sendable () -> Void = {},
        _ body: @escaping @Sendable (ClusterClient) async throws -> T
    ) throws -> T {
        let environment = ProcessInfo.processInfo.environment
        let client = ClusterClient(
            try addresses(environment), token: try token(environment), version: ArbutusVersion.string,
            warn: { Terminal.say("warning: " + Terminal.printable($0)) })
        return try AsyncWork.run(stopping: stopping) { try await body(client) }
    }
}

/// `ID` of a client command.
struct JobArgument: ParsableArguments {
    @Argument(help: "Job id, or at least its first four digits.")
    var id: String
}

/// The user pressed Ctrl-C.
struct ClientStopped: Error, CustomStringConvertible {
    let description = "stopped; the cluster continues its jobs"
}

/// Asynchronous work in a command that is not.
enum AsyncWork {
    /// Waits for the work; the first Ctrl-C cancels it, the second ends the process.
    static func run<T: Sendable>(
        stopping: @escaping @Sendable () -> Void = {}, _ body: @escaping @Sendable () async throws -> T
    ) throws -> T {
        let result = Awaited<T>()
        let task = Task {
            do { result.give(.success(try await body())) } catch { result.give(.failure(error)) }
        }
        let cancellation = StopSignal()
        let signals = StopSignals(cancellation) {
            stopping()
            task.cancel()
        }
        let end = withExtendedLifetime(signals) { Result { try result.wait() } }
        if cancellation.isSet, case .failure(is CancellationError) = end { throw ClientStopped() }
        return try end.get()
    }
}
