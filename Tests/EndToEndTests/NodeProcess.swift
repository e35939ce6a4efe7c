import Foundation
import FoundationNetworking
import Synchronization
import TestSupport
import Testing

/// Runs one `arbutus node` as a child process. Its data folder, log and ports stay the same across restarts.
final class NodeProcess: @unchecked Sendable {
    let name: String
    /// The data folder, which holds the journal, key, cache and outputs.
    let folder: String
    /// The TCP and UDP port for cluster traffic.
    let port: Int
    let webPort: Int
    /// A command that wraps the program, such as `ip netns exec …`.
    private let prefix: [String]
    private let host: String
    /// The options that say where the node listens and what it announces, and whether it is a guest.
    private let options: [String]
    private let logPath: String
    private let process = Mutex<Process?>(nil)

    /// - Parameter hasDefaultAddress: whether the node listens on all addresses, and announces the one that
    ///   its peers observe.
    init(
        _ name: String, folder: String, host: String = "127.0.0.1", ports: (Int, Int)? = nil,
        prefix: [String] = [], isGuest: Bool = false, hasDefaultAddress: Bool = false
    ) throws {
        (self.name, self.folder, self.host, self.prefix) = (name, folder + "/" + name, host, prefix)
        (port, webPort) = try ports ?? (FreePort.take(), FreePort.take())
        let address = "\(host):\(port)"
        options =
            (hasDefaultAddress ? [] : ["--listen", address, "--advertise", address])
            + (isGuest ? ["--guest"] : [])
        logPath = folder + "/" + name + ".log"
        try FileManager.default.createDirectory(atPath: self.folder, withIntermediateDirectories: true)
    }

    deinit { kill() }

    /// The address at which other nodes reach this one.
    var address: String { "\(host):\(port)" }

    /// The URL of the node's HTTP API.
    var web: String { "http://127.0.0.1:\(webPort)" }

    var isRunning: Bool { process.withLock { $0?.isRunning ?? false } }

    /// The node's log, including that of earlier starts.
    var log: String {
        FileManager.default.contents(atPath: logPath).map { String(decoding: $0, as: UTF8.self) } ?? ""
    }

    /// Starts the process, appending to its log.
    func start(keyFile: String, seeds: [String], slots: Int = 1, hold: String? = nil) throws {
        let arguments =
            prefix + [
                Program.path, "node", "--name", name, "--data", folder, "--web", "127.0.0.1:\(webPort)",
                "--key-file", keyFile,
                "--slots", "\(slots)", "--memory", "1GB",
            ] + options + seeds.flatMap { ["--seed", $0] }
        if !FileManager.default.fileExists(atPath: logPath) {
            try Data().write(to: URL(filePath: logPath))
        }
        let log = try FileHandle(forUpdating: URL(filePath: logPath))
        try log.seekToEnd()
        let started = Process()
        started.executableURL = URL(filePath: prefix.isEmpty ? arguments[0] : "/usr/bin/env")
        started.arguments = prefix.isEmpty ? Array(arguments.dropFirst()) : arguments
        started.environment = ProcessInfo.processInfo.environment
        started.environment?["ARBUTUS_HOLD"] = hold
        started.standardOutput = log
        started.standardError = log
        started.standardInput = FileHandle.nullDevice
        try started.run()
        process.withLock { $0 = started }
    }

    func signal(_ number: Int32) {
        process.withLock { running in
            if let running, running.isRunning { Foundation.kill(running.processIdentifier, number) }
        }
    }

    /// Sends SIGKILL and waits for the process to exit.
    func kill() {
        signal(SIGKILL)
        process.withLock { running in
            running?.waitUntilExit()
            running = nil
        }
    }

    /// Sends SIGTERM and returns the exit code.
    func terminate() async throws -> Int32? {
        signal(SIGTERM)
        try await eventually("\(name) has exited", showing: String(log.suffix(3000))) { !isRunning }
        return process.withLock { $0?.terminationStatus }
    }

    /// Sends a request to the node's HTTP API, and returns nil if there is no response.
    func ask(
        _ path: String, method: String = "GET", body: Data? = nil, within seconds: Double = 20
    ) async -> (status: Int, body: Data)? {
        guard isRunning, let url = URL(string: "http://127.0.0.1:\(webPort)\(path)") else { return nil }
        if !prefix.isEmpty { return askInside(url, method, body, seconds) }
        var request = URLRequest(url: url, timeoutInterval: seconds)
        request.httpMethod = method
        request.httpBody = body
        do {
            let (data, response) = try await URLSession.shared.data(for: request)
            return (response as? HTTPURLResponse).map { ($0.statusCode, data) }
        } catch {
            return nil
        }
    }

    /// Returns the value of a metric with its labels, or 0 if the node does not report it.
    func metric(_ name: String) async -> Double {
        let page = String(decoding: await ask("/metrics", within: 5)?.body ?? Data(), as: UTF8.self)
        let line = page.split(separator: "\n").first { $0.hasPrefix(name + " ") }
        return line.flatMap { Double($0.dropFirst(name.count + 1)) } ?? 0
    }

    /// Blocks until a job is complete. In a namespace, that costs far less than polling with curl.
    func watch(_ job: String) throws {
        let command = ["timeout", "\(Int(hangLimit))", Program.path, "watch", job, "--node", web]
        try Program.run(prefix + command, executable: "/usr/bin/env")
    }

    /// Sends the request with curl from inside the node's network namespace.
    private func askInside(
        _ url: URL, _ method: String, _ body: Data?, _ seconds: Double
    ) -> (status: Int, body: Data)? {
        let (sent, received) = ("\(folder)/../\(name).sent", "\(folder)/../\(name).received")
        do {
            var arguments = [
                "--silent", "--max-time", "\(seconds)", "--request", method, "--output", received,
            ]
            arguments += ["--write-out", "%{http_code}", url.absoluteString]
            if let body {
                try body.write(to: URL(filePath: sent))
                arguments += ["--data-binary", "@" + sent]
            }
            let status = try Program.run(prefix + ["curl"] + arguments, executable: "/usr/bin/env")
            return (Int(status) ?? 0, try Data(contentsOf: URL(filePath: received)))
        } catch {
            return nil
        }
    }
}
