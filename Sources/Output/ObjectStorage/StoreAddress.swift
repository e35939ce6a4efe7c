import Basics
import CGDAL
import Files

/// The parsed URL of a folder in object storage or on a disk, such as `s3://bucket/mosaics`.
///
/// It holds no credentials. GDAL reads them from its usual environment variables and configuration files.
public struct StoreAddress: Hashable, Sendable, CustomStringConvertible {
    /// The service, or nil for a folder on a disk.
    let store: Location.Store?
    /// Bucket, container or file system; empty for a folder on a disk.
    let bucket: String
    /// Azure's account, when the address names one.
    private let account: String?
    private let folders: [String]

    private static let folderPrefix = "file:///"

    /// Returns whether the text is meant as a storage URL rather than a plain path.
    public static func isMeant(by text: String) -> Bool { Location(text).isVirtual || text.contains("://") }

    /// Reads `s3://`, `az://`, `abfs://`, `gs://` and `file:///` addresses, and GDAL's own (`/vsis3/…`).
    ///
    /// - Throws: `RasterError` with the reason. It never repeats the text, which may hold a password.
    public init(_ text: String) throws {
        let location = Location(url: text) ?? Location(text)
        let isFolder = text.hasPrefix(Self.folderPrefix)
        let store = isFolder ? nil : location.store
        guard isFolder || [.s3, .azure, .dataLake, .google].contains(store),
            Location.scheme(of: text)?.contains(where: \.isUppercase) != true
        else {
            throw RasterError("it does not start with s3://, az://, abfs://, gs:// or file:///")
        }
        let path = isFolder ? String(text.dropFirst(Self.folderPrefix.count)) : location.name
        var names = path.split(separator: "/").map(String.init)
        guard !names.isEmpty else { throw RasterError("it has no bucket, container or folder") }
        var bucket = isFolder ? "" : names.removeFirst()
        var account = String?.none
        if [.azure, .dataLake].contains(store),
            let named = AzureAccount.named(in: bucket[...])
        {
            (bucket, account) = (named.container, named.account)
        }
        guard isFolder || bucket.wholeMatch(of: /[A-Za-z0-9$][A-Za-z0-9._\-]{1,62}/) != nil,
            names.allSatisfy(Self.isName)
        else {
            throw RasterError(
                "names of buckets and folders may contain letters, digits and . _ - = + ~ only; "
                    + "set credentials in the environment")
        }
        self.store = store
        self.bucket = bucket
        self.account = account
        folders = names
    }

    private static func isName(_ text: String) -> Bool {
        text != "." && text != ".."
            && text.allSatisfy { $0.isLetter || $0.isNumber || "._-=+~".contains($0) }
    }

    /// The local path, or nil for object storage.
    public var folder: String? { store == nil ? path(of: []) : nil }

    /// The URL in the form that other programs accept, without a trailing slash.
    public var description: String { address(of: []) }

    /// Returns the URL of a file or subfolder.
    public func address(of names: [String]) -> String {
        let authority = account.map { "\(bucket)@\($0).dfs.core.windows.net" } ?? bucket
        return store == nil ? "file://" + path(of: names) : location(of: names, in: authority).spelling
    }

    /// Returns the path components of a URL relative to this folder, however the URL is spelled, or nil if it
    /// points outside the folder.
    public func names(to address: String) -> [String]? {
        guard let other = try? StoreAddress(address), other.store == store,
            other.bucket == bucket, other.account == account, other.folders.count > folders.count,
            other.folders.starts(with: folders)
        else { return nil }
        return Array(other.folders.dropFirst(folders.count))
    }

    /// Returns the GDAL path of a file or subfolder.
    func path(of names: [String]) -> String { location(of: names, in: bucket).path }

    /// Returns the path for reading and signing. Azure's Blob service also serves the files of a Data Lake.
    func blobPath(for path: String) -> String {
        store == .dataLake ? Location(.bucket(.azure), Location(path).name).path : path
    }

    private func location(of names: [String], in bucket: String) -> Location {
        Location(store.map { .bucket($0) } ?? .local, ([bucket] + folders + names).joined(separator: "/"))
    }

    /// Tells GDAL the account that the address names, and lets it use the node's credentials there.
    func prepare() {
        GDALRuntime.start()
        if store != nil { NodeCredentials.current?.grant(below: path(of: []) + "/") }
        if store == .s3 {
            StoreEndpoint.useOwnHost(of: nil, below: Location(.bucket(.s3), bucket).path + "/")
        }
        guard let account else { return }
        for service in [Location.Store.azure, .dataLake] {
            VSISetPathSpecificOption(
                Location(.bucket(service), bucket).path, "AZURE_STORAGE_ACCOUNT", account)
        }
    }
}
