import CCurl
import Foundation
import Synchronization

/// Merges all trusted CA certificates into one in-memory bundle file. libcurl parses such a file once for all
/// connections, but again for each connection if it is given a folder, too.
public enum TrustedCertificates {
    /// Caches the paths of bundles by the names, sizes and modification times of their sources.
    private static let bundles = Mutex<[String: String]>([:])

    /// The path of the bundle; nil where libcurl is left to its defaults.
    ///
    /// - Parameters:
    ///   - file: a certificate file to trust in addition to `CURL_CA_BUNDLE` and `SSL_CERT_FILE`.
    ///   - folder: a certificate folder to trust in addition to `SSL_CERT_DIR`.
    /// - Throws: `HTTPError` when none of the named files has a certificate.
    public static func bundle(file: String? = nil, folder: String? = nil) throws(HTTPError) -> String? {
        let named = [file, variable("CURL_CA_BUNDLE"), variable("SSL_CERT_FILE")].compactMap(\.self)
        let files = named.isEmpty ? system.file : named
        let namedFolders = [folder, variable("SSL_CERT_DIR")].flatMap {
            $0?.components(separatedBy: ":") ?? []
        }
        let folders = namedFolders.isEmpty ? system.folder : namedFolders
        let key = (files + folders).map { path in
            var status = stat()
            stat(path, &status)
            return "\(path) \(status.st_size) \(status.st_mtim.tv_sec) \(status.st_mtim.tv_nsec)\n"
        }.joined()
        return try bundles.withLock { (bundles) throws(HTTPError) in
            if let known = bundles[key] { return known }
            var all = Set(files.flatMap(certificates))
            guard named.isEmpty || !all.isEmpty else { throw .noTrust }
            for folder in folders {
                // OpenSSL trusts only the names that it has hashed, such as 5f618aec.0.
                for name in (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
                where name.count == 10 && name.prefix(8).allSatisfy(\.isHexDigit) {
                    all.formUnion(certificates(in: "\(folder)/\(name)"))
                }
            }
            guard !all.isEmpty else { return nil }
            let text = all.sorted().joined()
            let descriptor = curl_memory_file()
            guard write(descriptor, text, text.utf8.count) == text.utf8.count else {
                close(descriptor)
                throw .noTrust
            }
            bundles[key] = "/proc/self/fd/\(descriptor)"
            return bundles[key]
        }
    }

    private static let system: (file: [String], folder: [String]) = {
        let built = curl_version_info(CURLVERSION_SEVENTH).pointee
        return (
            built.cainfo.map { [String(cString: $0)] } ?? [], built.capath.map { [String(cString: $0)] } ?? []
        )
    }()

    private static func variable(_ name: String) -> String? {
        getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
    }

    private static func certificates(in file: String) -> [String] {
        let text = String(decoding: FileManager.default.contents(atPath: file) ?? Data(), as: UTF8.self)
        return text.withCString { first in
            var found = [String]()
            var next = first
            while let start = strstr(next, "-----BEGIN "), let last = strstr(start, "-----END ") {
                let count = last - start + Int(strcspn(last, "\r\n"))
                if strstr(last, "CERTIFICATE-----").map({ $0 < start + count }) == true {
                    found.append(
                        String(decoding: UnsafeRawBufferPointer(start: start, count: count), as: UTF8.self)
                            + "\n")
                }
                next = UnsafePointer(start + count)
            }
            return found
        }
    }
}
