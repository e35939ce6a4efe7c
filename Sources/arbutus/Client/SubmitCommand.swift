import API
import ArgumentParser
import Client
import Foundation
import Mosaic

struct SubmitCommand: RequestCommand {
    static let configuration = CommandConfiguration(
        commandName: "submit",
        abstract: "Submits a job to the cluster and prints its id.",
        usage: "arbutus submit <scene> ... [--node <url>] [--watch] [<options>]",
        discussion: """
            The nodes read the scenes; relative paths start at the current folder. With --watch, waits for \
            the job to end and exits with 0 success, 1 failure, 3 partial; stopping this command does not \
            stop the job.
            """)

    var request = RequestOptions()

    @OptionGroup(title: "Cluster")
    var cluster: ClientOptions

    @Flag(help: "Wait for the job to end.")
    var watch = false

    mutating func run() throws {
        guard try !request.printsOnly() else { return }
        var wanted = try request.validated()
        let here = FileManager.default.currentDirectoryPath
        wanted.makePathsAbsolute(from: here)
        wanted.embedClip()
        try wanted.embedModels()
        for note in try wanted.embedFields() { Terminal.say("arbutus: " + Terminal.sentence(note)) }
        let body = Data(try JSONText.of(wanted).utf8)
        let id = ClusterClient.newJobID()
        let printer = WatchPrinter(.fitting(json: false))
        let follows = watch
        defer { printer.finish() }
        let ending = try cluster.run(stopping: printer.finish) { client -> JobReport? in
            let copies = try await client.submit(body, id: id)
            try Terminal.print(id)
            if copies < 2 {
                Terminal.say(
                    "arbutus: the job is stored on one node only so far (\(client.node))")
            }
            guard follows else { return nil }
            return try await printer.follow(id, on: client)
        }
        printer.finish()
        if let ending { try WatchPrinter.end(ending) }
    }
}

extension MosaicRequest {
    /// Turns the paths of scenes, clip and fields into ones that any process understands.
    ///
    /// - Parameter folder: the current one; absolute.
    mutating func makePathsAbsolute(from folder: String) {
        scenes = scenes.map { Self.absolute($0, from: folder) }
        clip = clipPath.map { Self.absolute($0, from: folder) } ?? clip
        fields = fieldsPath.map { Self.absolute($0, from: folder) } ?? fields
        layers = layers?.mapValues { Self.absolute($0, from: folder) }
        models = models?.mapValues { PlannedModel.isAddress($0) ? Self.absolute($0, from: folder) : $0 }
        like = like.map { Self.absolute($0, from: folder) }
        // A mask that is not here is looked up beside each scene on a disk.
        let isHere = maskPath.map { access(Self.absolute($0, from: folder), F_OK) == 0 } ?? false
        if let maskFile, isHere || (scenes.isEmpty && search?.asksNodes != true) {
            self.maskFile = Self.absolute(maskFile, from: folder)
        }
    }

    /// Takes the clip's text into the request when its file lies on this machine. The nodes then need neither
    /// the file nor leave to read it. What is no text, or too long, stays a path.
    mutating func embedClip() {
        var facts = stat()
        guard let path = clipPath, path.hasPrefix("/"), !path.hasPrefix("/vsi"), stat(path, &facts) == 0,
            facts.st_mode & S_IFMT == S_IFREG, facts.st_size <= Self.longestClip,
            let bytes = FileManager.default.contents(atPath: path), let text = String(ofFile: bytes)
        else { return }
        let plain = text.trimmingCharacters(in: .whitespacesAndNewlines)
        if plain.hasPrefix("{") { clip = plain }
    }

    private static let longestClip = 1 << 20

    /// URLs and GDAL's virtual paths stay as they are.
    private static func absolute(_ path: String, from folder: String) -> String {
        if path.hasPrefix("/") || path.contains("://") { return path }
        return URL(filePath: path, relativeTo: URL(filePath: folder, directoryHint: .isDirectory))
            .standardizedFileURL.path
    }
}
