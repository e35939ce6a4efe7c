import Foundation

/// Locates the data files that are bundled with a packaged program, in `PREFIX/share/arbutus`. They take
/// precedence over the system's files, which may be missing or belong to other library versions.
public enum ProgramFiles {
    /// The folder `PREFIX/share/arbutus` for the executable `PREFIX/bin/arbutus`.
    public static let folder = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().appending(path: "share/arbutus").path

    /// The paths of the CA bundle on Debian, Fedora and RHEL, SUSE and Alpine.
    private static let certificates = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
    ]

    /// The system's list of trusted certificates; Debian's path when there is none.
    public static var trustedCertificates: String {
        certificates.first { FileManager.default.fileExists(atPath: $0) } ?? certificates[0]
    }

    /// Returns the path of a bundled file or folder, or `system` if it is not bundled.
    public static func path(_ name: String, else system: String, in folder: String = folder) -> String {
        let bundled = "\(folder)/\(name)"
        return FileManager.default.fileExists(atPath: bundled) ? bundled : system
    }

    /// Returns the environment variables that point bundled libraries to their data instead of their build
    /// paths. The result is empty if the system's libraries are used.
    ///
    /// - Parameter environment: the current variables. Any for GDAL and PROJ belong to another installation,
    ///   and are overridden.
    static func variables(_ environment: [String: String], in folder: String) -> [String: String] {
        let (gdal, proj) = ("\(folder)/gdal", "\(folder)/proj")
        guard FileManager.default.fileExists(atPath: proj + "/proj.db") else { return [:] }
        var overrides = [
            "GDAL_DATA": gdal, "PROJ_DATA": proj, "PROJ_LIB": proj, "GDAL_DRIVER_PATH": "disable",
        ]
        let named = ["CURL_CA_BUNDLE", "SSL_CERT_FILE"].contains { environment[$0]?.isEmpty == false }
        if !named, FileManager.default.fileExists(atPath: trustedCertificates) {
            overrides["SSL_CERT_FILE"] = trustedCertificates
        }
        return overrides
    }

    /// Sets these variables. `setenv` is not thread-safe, so call this before any other thread starts.
    public static func configureLibraries() {
        for (name, value) in variables(ProcessInfo.processInfo.environment, in: folder) {
            setenv(savedPrefix + name, ProcessInfo.processInfo.environment[name] ?? "", 0)
            setenv(name, value, 1)
        }
    }

    /// Marks the user's value of a variable that was replaced or removed for this program. It is empty if
    /// there was none.
    private static let savedPrefix = "_ARBUTUS_SAVED_"

    /// The environment variables for a program of the user, which has its own GDAL and PROJ.
    public static var userVariables: [String: String] {
        var variables = ProcessInfo.processInfo.environment
        for (name, value) in variables where name.hasPrefix(savedPrefix) {
            variables[name] = nil
            variables[String(name.dropFirst(savedPrefix.count))] = value.isEmpty ? nil : value
        }
        return variables
    }
}
