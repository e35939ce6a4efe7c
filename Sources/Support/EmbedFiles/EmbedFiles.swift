import Foundation
import PackagePlugin

/// A build plugin that embeds text files in the executable. `Products` gets the YAML profiles of satellite
/// products. `Requests` reads no YAML, and gets the band codes that formulas may use without a product.
/// `Functions` gets the Python modules that run a user's function.
@main
struct EmbedFiles: BuildToolPlugin {
    private static let profilesScript = """
        out=$1; shift
        {
            echo 'let embeddedProfiles: [String] = ['
            for file; do echo '##""\"'; cat "$file"; echo '""\"##,'; done
            echo ']'
        } >"$out"
        """

    private static let bandCodesScript = #"""
        out=$1; shift
        {
            echo 'let embeddedCodes: [(band: String, names: [String])] = ['
            sed -En '/^bands:/,/^masks:/ {
                s/, /", "/g
                s/^  ([a-z0-9]+): [^[]*\[([^]]*)\].*/("\1", ["\2"]),/p
            }' "$@"
            echo ']'
        } >"$out"
        """#

    private static let pythonScript = """
        out=$1; shift
        {
            echo 'let embeddedModules: [(name: String, text: String)] = ['
            for file; do printf '("%s", ' "${file##*/}"; echo '##""\"'; cat "$file"; echo '""\"##),'; done
            echo ']'
        } >"$out"
        """

    func createBuildCommands(context: PluginContext, target: any Target) throws -> [Command] {
        func files(in path: String, where isWanted: (String) -> Bool) throws -> [URL] {
            let folder = context.package.directoryURL.appending(path: path)
            return try FileManager.default.contentsOfDirectory(atPath: folder.path).filter(isWanted).sorted()
                .map { folder.appending(path: $0) }
        }
        let profiles = "Sources/Input/Products/Profiles"
        let (script, inputs) =
            switch target.name {
            case "Functions":
                (
                    Self.pythonScript,
                    try files(in: "Sources/Python/arbutus_eo") {
                        $0.hasPrefix("_function_") && $0.hasSuffix(".py")
                    }
                )
            case "Requests":
                (
                    Self.bandCodesScript,
                    try files(in: profiles, where: ["sentinel-2.yaml", "landsat-8.yaml"].contains)
                )
            default: (Self.profilesScript, try files(in: profiles) { $0.hasSuffix(".yaml") })
            }
        let output = context.pluginWorkDirectoryURL.appending(path: "EmbeddedFiles.swift")
        return [
            .buildCommand(
                displayName: "Embedding files", executable: URL(filePath: "/bin/sh"),
                arguments: ["-c", script, "sh", output.path] + inputs.map(\.path), inputFiles: inputs,
                outputFiles: [output])
        ]
    }
}
