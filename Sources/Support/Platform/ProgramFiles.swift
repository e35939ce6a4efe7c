import Foundation

/// Files that a packaged program brings with it: `PREFIX/bin/arbutus` has them in `PREFIX/share/arbutus`.
/// They come before those of the system, which may be missing there or belong to other versions of the
/// libraries.
public enum ProgramFiles {
    /// `PREFIX/share/arbutus`, wherever the program lies.
    public static let folder = URL(filePath: "/proc/self/exe").resolvingSymlinksInPath()
        .deletingLastPathComponent().deletingLastPathComponent().appending(path: "share/arbutus").path

    /// Where systems keep the certificates that they trust: Debian, Fedora and RHEL, SUSE, Alpine.
    private static let certificates = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
    ]

    /// The system's list of trusted certificates; Debian's path when there is none.
    public static var trusted: String {
        certificates.first { FileManager.default.fileExists(atPath: $0) } ?? certificates[0]
    }

    /// A file or folder that the program brings, else where the system has it.
    public static func path(_ name: String, else system: String, in folder: String = folder) -> String {
        let own = "\(folder)/\(name)"
        return FileManager.default.fileExists(atPath: own) ? own : system
    }

    /// What libraries that came with the program have to be told by the environment, since they look where
    /// they were built; empty when they are the system's.
    ///
    /// - Parameter environment: that of the process. Variables for GDAL and PROJ in it are those of another
    ///   installation, whose data would be wrong here.
    static func variables(_ environment: [String: String], in folder: String) -> [String: String] {
        let (gdal, proj) = ("\(folder)/gdal", "\(folder)/proj")
        guard FileManager.default.fileExists(atPath: proj + "/proj.db") else { return [:] }
        var own = ["GDAL_DATA": gdal, "PROJ_DATA": proj, "PROJ_LIB": proj, "GDAL_DRIVER_PATH": "disable"]
        let named = ["CURL_CA_BUNDLE", "SSL_CERT_FILE"].contains { environment[$0]?.isEmpty == false }
        if !named, FileManager.default.fileExists(atPath: trusted) { own["SSL_CERT_FILE"] = trusted }
        return own
    }

    /// Tells them. Nothing may read the environment meanwhile, so this comes before any other thread.
    public static func tellLibraries() {
        for (name, value) in variables(ProcessInfo.processInfo.environment, in: folder) {
            setenv(name, value, 1)
        }
    }
}
