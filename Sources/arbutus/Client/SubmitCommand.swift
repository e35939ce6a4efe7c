import API
import ArgumentParser
import Basics
import CDispatch
import Client
import Foundation
import Platform
import Requests

/// `arbutus submit` sends a request to the cluster as a new job, and optionally waits for it to end.
struct SubmitCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "submit",
        abstract: "Submits a job to the cluster and prints its id.",
        usage: "arbutus submit <scene> ... [--node <url>] [--watch] [<options>]",
        discussion: """
            The nodes read the scenes; relative paths are resolved against the current folder. With \
            --watch, the command waits for the job to end and exits with 0 (success), 1 (failure) or 3 \
            (partial result). Stopping the command does not stop the job.
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster")
    var cluster: ClientOptions

    @Option(help: "Give the result a name, which then stands for the newest complete job of that name.")
    var name: String?

    @Option(
        help: ArgumentHelp(
            "Keep the named result up to date: look for changed inputs at this interval, such as 6h, 2w, "
                + "1mo or \"1d at 06:30 Europe/Vienna\". See arbutus schedule.", valueName: "interval"))
    var every: String?

    @Flag(help: "Wait for the job to end.")
    var watch = false

    mutating func run() throws {
        guard try !request.printIfRequested() else { return }
        try name.map(ResultName.check)
        guard every == nil || name != nil else {
            throw RequestError("--every needs a name for the result; add --name NAME")
        }
        let template = try request.template()
        var wanted = try request.runnable(template)
        let workingDirectory = FileManager.default.currentDirectoryPath
        wanted.makePathsAbsolute(from: workingDirectory)
        wanted.embedClip()
        try wanted.embedModels()
        for note in try wanted.embedFields() { Terminal.say("arbutus: " + Terminal.userMessage(note)) }
        if wanted.function != nil { wanted = try probed(wanted) }
        if every != nil { wanted = wanted.withDates(of: template) }
        let body = Data(try JSONText.of(wanted).utf8)
        let id = ClusterClient.newJobID()
        let printer = WatchPrinter(.automatic(json: false))
        let follows = watch
        defer { printer.finish() }
        let endedJob = try cluster.run(stopping: printer.finish) { [name, every] client -> JobReport? in
            let replicaCount = try await client.submit(body, id: id, name: name, every: every)
            try Terminal.print(id)
            if let name, let every {
                Terminal.say("arbutus: \(name) is checked for changes every \(every)")
            }
            if replicaCount < 2 {
                Terminal.say(
                    "arbutus: so far, the job is stored on only one node (\(client.node))")
            }
            guard follows else { return nil }
            return try await printer.follow(id, on: client)
        }
        printer.finish()
        if let endedJob { try WatchPrinter.end(endedJob, on: cluster) }
    }

    /// Embeds the function's files, and tries the function here on a small window that a node supplies.
    private func probed(_ wanted: MosaicRequest) throws -> MosaicRequest {
        var wanted = wanted
        guard let host = try request.interpreter.host(for: wanted, slots: 1) else { return wanted }
        try wanted.embedFunctionFiles()
        var call = ClusterClient.Call.anywhere("/processes/mosaic/sample")
        call.method = "POST"
        call.body = Data(try JSONText.of(["inputs": wanted.withoutFunction]).utf8)
        call.readsInputs = true
        call.mayNeedNewerNode = true
        call.limit = MachineSize.memory / 4
        let sample = try cluster.run { [call] client in try await client.data(call).0 }
        let (probed, warnings) = try host.probed(wanted, on: Array(sample), memory: MachineSize.memory)
        for warning in warnings { Terminal.say("arbutus: warning: " + Terminal.userMessage(warning.text)) }
        return probed
    }
}

extension MosaicRequest {
    /// Makes all file paths in the request absolute, so that other processes can open them.
    ///
    /// - Parameter folder: the absolute path of the working directory.
    mutating func makePathsAbsolute(from folder: String) {
        scenes = scenes.map { Self.absolute($0, from: folder) }
        clip = clipPath.map { Self.absolute($0, from: folder) } ?? clip
        fields = fieldsPath.map { Self.absolute($0, from: folder) } ?? fields
        layers = layers?.mapValues { Self.absolute($0, from: folder) }
        models = models?.mapValues { PlannedModel.isAddress($0) ? Self.absolute($0, from: folder) : $0 }
        like = like.map { Self.absolute($0, from: folder) }
        // A mask that is not in this folder stays relative, and is looked up beside each local scene.
        let isHere = maskPath.map { access(Self.absolute($0, from: folder), F_OK) == 0 } ?? false
        if let maskFile, isHere || (scenes.isEmpty && search?.searchesNodes != true) {
            self.maskFile = Self.absolute(maskFile, from: folder)
        }
    }

    /// Embeds a local GeoJSON clip file in the request. The nodes then need neither the file nor permission
    /// to read it. Binary and large files are still passed by path.
    mutating func embedClip() {
        var info = stat()
        guard let path = clipPath, Location(path).isAbsoluteLocal, stat(path, &info) == 0,
            info.st_mode & S_IFMT == S_IFREG, info.st_size <= Self.maxClipBytes,
            let bytes = FileManager.default.contents(atPath: path), let text = String(ofFile: bytes)
        else { return }
        let plain = text.trimmingCharacters(in: .whitespacesAndNewlines)
        if plain.hasPrefix("{") { clip = plain }
    }

    private static let maxClipBytes = 1 << 20

    /// URLs and GDAL's virtual paths stay as they are.
    private static func absolute(_ path: String, from folder: String) -> String {
        if path.hasPrefix("/") || path.contains("://") || ResultAddress(path) != nil { return path }
        return URL(filePath: path, relativeTo: URL(filePath: folder, directoryHint: .isDirectory))
            .standardizedFileURL.path
    }
}
