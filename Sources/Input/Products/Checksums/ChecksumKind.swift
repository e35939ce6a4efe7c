import Cipher
public import Raster

/// The checksums that ESA's manifests use.
public enum ChecksumKind: String, Sendable {
    case md5 = "MD5"
    case sha3 = "SHA3-256"

    /// nil for an algorithm that we cannot compute. Names are written in several ways: `MD5`, `SHA3-256`,
    /// `sha3_256`.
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

    /// The same by the way that this process has to the file.
    ///
    /// - Throws: `RasterError` when the file cannot be read, or this machine does not compute the checksum.
    public func ofFile(_ file: SourceAccess) throws -> String {
        guard let digest = StreamDigest(algorithm) else {
            throw RasterError(
                "cannot verify \(file.address.onOneLine): this machine's OpenSSL does not compute "
                    + "\(rawValue); run the job without verifying its inputs")
        }
        try VirtualFile.forEachPiece(of: file, bytes: 1 << 20) { digest.take($0) }
        return digest.finish()
    }
}
