import Foundation
import PackagePlugin

/// Puts the files in a target's folder `Profiles` into the program, which then needs none beside it.
@main
struct EmbedProfiles: BuildToolPlugin {
    private static let script = """
        out=$1; shift
        {
            echo 'let embeddedProfiles: [String] = ['
            for file; do echo '##""\"'; cat "$file"; echo '""\"##,'; done
            echo ']'
        } >"$out"
        """

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        let folder = target.directoryURL.appending(path: "Profiles")
        let files = try FileManager.default.contentsOfDirectory(atPath: folder.path)
            .filter { $0.hasSuffix(".yaml") }.sorted().map { folder.appending(path: $0) }
        let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedProfiles.swift")
        return [
            .buildCommand(
                displayName: "Embedding profiles", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", Self.script, "sh", output.path] + files.map(\.path), inputFiles: files,
                outputFiles: [output])
        ]
    }
}
