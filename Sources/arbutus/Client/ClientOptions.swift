import ArgumentParser
import Basics
import Client
import Foundation
import Platform
import Threads

/// The options that tell a client command which nodes to contact and which token to send.
struct ClientOptions: ParsableArguments {
    @Option(
        name: .customLong("node"),
        help: ArgumentHelp(
            "URL of a node; repeat the option to add fallback nodes (default: $ARBUTUS_NODES, or "
                + "http://127.0.0.1:8480).",
            valueName: "url"))
    var nodes: [String] = []

    @Option(
        help: ArgumentHelp(
            "File with the nodes' web token (default: $ARBUTUS_TOKEN).", valueName: "file"),
        completion: .file())
    var tokenFile: String?

    /// Returns the URLs of the nodes in the order in which they are tried.
    ///
    /// - Throws: `SettingsError` for an invalid URL.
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

    /// Returns the access token, or nil if none is configured.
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
            try addresses(environment), clock: .system, token: try token(environment),
            version: ArbutusVersion.string,
            warn: { Terminal.say("warning: " + Terminal.userMessage($0)) })
        return try AsyncWork.run(stopping: stopping) { try await body(client) }
    }
}

/// The job id argument of a client command.
struct JobArgument: ParsableArguments {
    @Argument(help: "Job id, at least its first four digits, or a name.")
    var id: String
}

/// Runs asynchronous work from a synchronous command.
enum AsyncWork {
    /// Waits for the work; the first Ctrl-C cancels it, the second ends the process.
    static func run<T: Sendable>(
        stopping: @escaping @Sendable () -> Void = {}, _ body: @escaping @Sendable () async throws -> T
    ) throws -> T {
        let result = BlockingFuture<T>()
        let task = Task {
            do { result.resolve(.success(try await body())) } catch { result.resolve(.failure(error)) }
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
