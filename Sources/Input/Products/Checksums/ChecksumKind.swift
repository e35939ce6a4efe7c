import Basics
import Cipher
public import Files
import Formats

/// Computes the checksums that the manifests of ESA's SAFE products use.
public enum ChecksumKind: String, Sendable {
    case md5 = "MD5"
    case sha3 = "SHA3-256"

    /// Parses a name such as `MD5`, `SHA3-256` or `sha3_256`. Returns nil for an unsupported algorithm.
    init?(name: String) {
        switch name.uppercased().filter({ $0.isLetter || $0.isNumber }) {
        case "MD5": self = .md5
        case "SHA3256": self = .sha3
        default: return nil
        }
    }

    private var algorithm: StreamDigest.Algorithm {
        switch self {
        case .md5: .md5
        case .sha3: .sha3
        }
    }

    /// The checksum of the file at a path, in lower-case hexadecimal digits.
    ///
    /// - Throws: `RasterError` when the file cannot be read.
    public func ofFile(_ path: String) throws -> String { try ofFile(SourceAccess(path)) }

    /// Returns the checksum of a file that may be on a server or on another node.
    ///
    /// - Throws: `RasterError` when the file cannot be read, or this machine does not compute the checksum.
    public func ofFile(_ file: SourceAccess) throws -> String {
        guard let digest = StreamDigest(algorithm) else {
            throw RasterError(
                "cannot verify \(file.address.onOneLine): this machine's OpenSSL does not compute "
                    + "\(rawValue); run the job without verifying its inputs")
        }
        try VirtualFile.forEachPiece(of: file, bytes: 1 << 20) { digest.update($0) }
        return digest.finish()
    }
}
