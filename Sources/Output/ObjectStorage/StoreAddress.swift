import CGDAL
import Raster

/// A folder in object storage, or on a disk, as users write it: `s3://bucket/mosaics`.
///
/// It holds no credentials. GDAL finds them where its users keep them: in variables and files of the process.
public struct StoreAddress: Hashable, Sendable, CustomStringConvertible {
    /// Who keeps the files.
    public enum Kind: Sendable {
        case s3, azure, dataLake, google
        /// A folder on a disk.
        case folder
    }

    public let kind: Kind
    /// Bucket, container or file system; empty for a folder on a disk.
    let bucket: String
    /// Azure's account, when the address names one.
    private let account: String?
    private let folders: [String]

    /// Beginnings of addresses: the first of each kind is the one that we write.
    private static let beginnings: [(text: String, kind: Kind)] = [
        ("s3://", .s3), ("/vsis3/", .s3), ("az://", .azure), ("/vsiaz/", .azure), ("abfs://", .dataLake),
        ("abfss://", .dataLake), ("/vsiadls/", .dataLake), ("gs://", .google), ("/vsigs/", .google),
        ("file:///", .folder),
    ]

    /// Whether a text is meant as such an address, and not as the path of a folder.
    public static func isMeant(by text: String) -> Bool { text.hasPrefix("/vsi") || text.contains("://") }

    /// Reads `s3://`, `az://`, `abfs://`, `gs://` and `file:///` addresses, and GDAL's own (`/vsis3/…`).
    ///
    /// - Throws: `RasterError` with the reason. It never repeats the text, which may hold a password.
    public init(_ text: String) throws {
        guard let (start, kind) = Self.beginnings.first(where: { text.hasPrefix($0.text) }) else {
            throw RasterError("it does not start with s3://, az://, abfs://, gs:// or file:///")
        }
        var names = text.dropFirst(start.count).split(separator: "/").map(String.init)
        guard !names.isEmpty else { throw RasterError("it has no bucket, container or folder") }
        var (bucket, account) = (kind == .folder ? "" : names.removeFirst(), String?.none)
        if [.azure, .dataLake].contains(kind),
            let match = bucket.wholeMatch(of: /([^@]+)@([a-z0-9]+)\.(?:dfs|blob)\.core\.windows\.net/)
        {
            (bucket, account) = (String(match.1), String(match.2))
        }
        guard kind == .folder || bucket.wholeMatch(of: /[A-Za-z0-9$][A-Za-z0-9._\-]{1,62}/) != nil,
            names.allSatisfy(Self.isName)
        else {
            throw RasterError(
                "names of buckets and folders may contain letters, digits and . _ - = + ~ only; "
                    + "set credentials in the environment")
        }
        (self.kind, self.bucket, self.account, folders) = (kind, bucket, account, names)
    }

    private static func isName(_ text: String) -> Bool {
        text != "." && text != ".."
            && text.allSatisfy { $0.isLetter || $0.isNumber || "._-=+~".contains($0) }
    }

    /// The folder, when it is one on a disk.
    public var folder: String? { kind == .folder ? path(of: []) : nil }

    /// The address as other programs take it, without a slash at the end.
    public var description: String { address(of: []) }

    /// The address of a file or folder in it.
    public func address(of names: [String]) -> String {
        let start = Self.beginnings.first { $0.kind == kind }?.text ?? ""
        let place = account.map { "\(bucket)@\($0).dfs.core.windows.net" } ?? bucket
        return start + ((kind == .folder ? [] : [place]) + folders + names).joined(separator: "/")
    }

    /// The names that lead from this folder to a file or folder in it, however its address is written; nil
    /// for everything else.
    public func names(to address: String) -> [String]? {
        guard let other = try? StoreAddress(address), other.kind == kind,
            other.bucket == bucket, other.account == account, other.folders.count > folders.count,
            other.folders.starts(with: folders)
        else { return nil }
        return Array(other.folders.dropFirst(folders.count))
    }

    /// What GDAL opens.
    func path(of names: [String]) -> String {
        let start =
            switch kind {
            case .s3: "/vsis3/"
            case .azure: "/vsiaz/"
            case .dataLake: "/vsiadls/"
            case .google: "/vsigs/"
            case .folder: "/"
            }
        return start + ((kind == .folder ? [] : [bucket]) + folders + names).joined(separator: "/")
    }

    /// Tells GDAL the account that the address names, and lets it use the node's credentials there.
    func prepare() {
        GDALRuntime.start()
        if kind != .folder { NodeCredentials.current?.grant(below: path(of: []) + "/") }
        guard let account else { return }
        for path in ["/vsiaz/\(bucket)", "/vsiadls/\(bucket)"] {
            VSISetPathSpecificOption(path, "AZURE_STORAGE_ACCOUNT", account)
        }
    }
}
