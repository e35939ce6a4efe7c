import Basics
import CGDAL
import Files
import Foundation

/// Reads and writes the files under a `StoreAddress` through GDAL. Calls block on the network.
public struct StoreFolder: Sendable {
    public let address: StoreAddress

    /// Configures GDAL for the address without sending a request.
    public init(_ address: StoreAddress) {
        address.prepare()
        self.address = address
    }

    /// Returns a file's size in bytes, or nil if the store reports no such file. An unreachable store also
    /// yields nil, and `put` reports the error.
    public func size(of file: [String]) -> Int? {
        let path = address.path(of: file)
        VSICurlPartialClearCache(path)
        let status = loggedIn { VirtualFile.status(path) }.value
        return status.flatMap { $0.isFolder ? nil : $0.size }
    }

    /// Streams a file to `body` in chunks, each of which is valid only during the call.
    ///
    /// - Throws: `RasterError` when it cannot be read; what `body` throws.
    public func forEachPiece(of file: [String], _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
        _ = try loggedIn {
            try VirtualFile.forEachPiece(
                of: address.path(of: file), called: address.address(of: file), bytes: 4 << 20, body)
        }
    }

    /// The credentials that GDAL cannot find itself.
    private var login: [String: String] { address.store == .s3 ? ContainerCredentials.options : [:] }

    private func loggedIn<T>(_ body: () throws -> T) rethrows -> Captured<T> {
        try GDALRuntime.with(login[...]) { try GDALRuntime.capturing(body) }
    }

    /// Uploads a local file atomically.
    ///
    /// - Parameters:
    ///   - mark: distinguishes this process from others that may upload the same file.
    ///   - isWanted: is polled during the upload, and cancels it by returning false.
    /// - Throws: `StoreFailure`.
    public func put(
        _ source: String, as file: [String], mark: String, while isWanted: @escaping () -> Bool
    ) throws {
        let target = address.path(of: file)
        // Data Lake and disks expose partial files, so the upload uses a temporary name.
        guard [.dataLake, nil].contains(address.store), let name = file.last else {
            return try send(source, to: target, isWanted)
        }
        let part = address.path(of: file.dropLast() + [".\(name).\(mark)\(Self.temporarySuffix)"])
        if address.store == nil { VSIMkdirRecursive(address.path(of: file.dropLast()), 0o755) }
        try send(source, to: part, isWanted)
        let renamed = GDALRuntime.capturing { VSIRename(part, target) }
        guard renamed.value == 0 else { throw failure(at: target, renamed.message) }
    }

    /// Removes a file, or a folder with all its files. It may be absent.
    ///
    /// - Throws: `StoreFailure`.
    public func remove(_ names: [String]) throws {
        let path = address.path(of: names)
        VSICurlPartialClearCache(path)
        let removal = loggedIn { () -> Bool in
            if VirtualFile.status(path)?.isFolder == false { return VSIUnlink(path) == 0 }
            let listed = VSIReadDirRecursive(path)
            defer { CSLDestroy(listed) }
            let files = StringList.strings(listed).filter { !$0.hasSuffix("/") }
            // Deleting single objects needs fewer rights and services than deleting a folder does.
            guard files.allSatisfy({ VSIUnlink("\(path)/\($0)") == 0 }) else { return false }
            if [.dataLake, nil].contains(address.store) { VSIRmdirRecursive(path) }
            return true
        }
        guard removal.value else { throw failure(at: path, removal.message) }
    }

    private static let temporarySuffix = ".part"

    /// Removes the temporary files that interrupted uploads left in a folder.
    public func removeParts(in folder: [String]) {
        guard [.dataLake, nil].contains(address.store) else { return }
        let path = address.path(of: folder)
        VSICurlPartialClearCache(path)
        _ = GDALRuntime.capturing {
            let names = VSIReadDirEx(path, 1000)
            defer { CSLDestroy(names) }
            for name in StringList.strings(names)
            where name.hasPrefix(".") && name.hasSuffix(Self.temporarySuffix) {
                VSIUnlink("\(path)/\(name)")
            }
        }
    }

    /// The part size of multipart uploads, whose files appear only when complete. GDAL would upload smaller
    /// files in a way that Azure exposes while they grow.
    private static let partBytes = 8 << 20
    private static let smallAzurePartBytes = 4 << 20

    private func send(_ source: String, to target: String, _ isWanted: @escaping () -> Bool) throws {
        let size = VirtualFile.status(source)?.size ?? 0
        let needsSmallParts =
            address.store == .azure && size > Self.smallAzurePartBytes && size <= Self.partBytes
        // GDAL's other threads would not see the login of this one.
        let options = [
            "SYNC_STRATEGY=OVERWRITE", "NUM_THREADS=\(login.isEmpty ? 4 : 1)",
            "CHUNK_SIZE=\(needsSmallParts ? Self.smallAzurePartBytes : max(Self.partBytes, size / 900))",
        ]
        let callback = Unmanaged.passRetained(ProgressCallback(isWanted))
        defer { callback.release() }
        let sent = loggedIn {
            // This setting lets GDAL upload parts smaller than 8 MB, sequentially.
            GDALRuntime.with("VSIS3_SIMULATE_THREADING", needsSmallParts ? "YES" : "NO") {
                StringList.withConstant(options) { options in
                    VSISync(
                        source, target, options,
                        { _, _, context in
                            guard let context else { return 1 }
                            return Unmanaged<ProgressCallback>.fromOpaque(context).takeUnretainedValue()
                                .isWanted()
                                ? 1 : 0
                        }, callback.toOpaque(), nil)
                }
            }
        }
        guard sent.value == 1 else {
            throw failure(at: target, sent.message)
        }
    }

    /// GDAL reports only that a write failed, so a read of the same path finds the reason.
    private func failure(at path: String, _ message: String?) -> StoreFailure {
        guard address.store != nil else { return StoreFailure(message ?? "", address) }
        let found = BucketFetch.probe(address.blobPath(for: path))
        return StoreFailure(
            found?.reason ?? "", address, isReadable: found == nil || found?.failure == .absent)
    }

    /// Wraps the cancellation check, so that it can pass through GDAL's C progress callback.
    private final class ProgressCallback {
        let isWanted: () -> Bool
        init(_ isWanted: @escaping () -> Bool) { self.isWanted = isWanted }
    }

    /// Returns a presigned URL from which a browser can read a file. Azure URLs are returned unsigned.
    ///
    /// - Throws: `StoreFailure` when the credentials cannot sign.
    public func link(to file: [String], seconds: Int) throws -> String {
        // Azure's Blob and Data Lake services serve the same files, but GDAL signs only Blob URLs.
        let path = address.blobPath(for: address.path(of: file))
        let signed = loggedIn {
            StringList.with(["EXPIRATION_DELAY=\(seconds)"]) { VSIGetSignedURL(path, $0) }
        }
        defer { VSIFree(signed.value) }
        guard let link = signed.value.map({ String(cString: $0) }) else {
            throw StoreFailure(signed.message ?? "no valid credentials", address)
        }
        // Drop GDAL's Azure signature: it grants access to the whole container, or is the configured token.
        return isAzure ? String(link.prefix { $0 != "?" }) : link
    }

    /// Whether links need a signature with `azureKey`.
    public var isAzure: Bool { [.azure, .dataLake].contains(address.store) }

    /// The Azure account and its Base64 key for signing links, or nil for other kinds of credentials.
    public var azureKey: (account: String, key: String)? {
        guard case (let account?, let key?) = AzureAccount.configured(for: address.bucket) else { return nil }
        return (account, key)
    }
}
