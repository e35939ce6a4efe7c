import CGDAL
import Foundation
import Raster

/// Files in a `StoreAddress`, by way of GDAL. Calls wait for the network.
public struct StoreFolder: Sendable {
    public let address: StoreAddress

    /// Asks nobody yet.
    public init(_ address: StoreAddress) {
        address.prepare()
        self.address = address
    }

    /// The bytes that a file has by the store's own word; nil when it tells of none. That the store is away
    /// is told by `put`.
    public func size(of file: [String]) -> Int? {
        let path = address.path(of: file)
        VSICurlPartialClearCache(path)
        let status = GDALRuntime.capturing { VirtualFile.status(path) }.value
        return status.flatMap { $0.isFolder ? nil : $0.size }
    }

    /// Reads a file from its beginning to its end; `body` gets each piece, which is gone afterwards.
    ///
    /// - Throws: `RasterError` when it cannot be read; what `body` throws.
    public func forEachPiece(of file: [String], _ body: (UnsafeRawBufferPointer) throws -> Void) throws {
        try VirtualFile.forEachPiece(
            of: address.path(of: file), called: address.address(of: file), bytes: 4 << 20, body)
    }

    /// Copies a file from this disk. Under its name it is seen whole or not at all.
    ///
    /// - Parameters:
    ///   - mark: tells this process from others that may copy the same file.
    ///   - isWanted: asked now and then; false ends the copy.
    /// - Throws: `StoreFailure`.
    public func put(
        _ source: String, as file: [String], mark: String, while isWanted: @escaping () -> Bool
    ) throws {
        let target = address.path(of: file)
        // Data Lake and disks show a file from its first byte on: it gets its name when it is whole.
        guard [.dataLake, .folder].contains(address.kind), let name = file.last else {
            return try send(source, to: target, isWanted)
        }
        let part = address.path(of: file.dropLast() + [".\(name).\(mark)\(Self.partEnd)"])
        if address.kind == .folder { VSIMkdirRecursive(address.path(of: file.dropLast()), 0o755) }
        try send(source, to: part, isWanted)
        let renamed = StoreAnswers.hearing { VSIRename(part, target) }
        guard renamed.value == 0 else { throw StoreFailure(renamed.words, address) }
    }

    private static let partEnd = ".part"

    /// Removes what copies that broke off left in a folder.
    public func removeParts(in folder: [String]) {
        guard [.dataLake, .folder].contains(address.kind) else { return }
        let path = address.path(of: folder)
        VSICurlPartialClearCache(path)
        _ = GDALRuntime.capturing {
            let names = VSIReadDirEx(path, 1000)
            defer { CSLDestroy(names) }
            for name in StringList.strings(names) where name.hasPrefix(".") && name.hasSuffix(Self.partEnd) {
                VSIUnlink("\(path)/\(name)")
            }
        }
    }

    /// Bytes of a part. A file of several parts appears when the last one is there; of smaller ones GDAL
    /// would make files that Azure shows while they grow.
    private static let partBytes = 8 << 20
    private static let azureBytes = 4 << 20

    private func send(_ source: String, to target: String, _ isWanted: @escaping () -> Bool) throws {
        let size = VirtualFile.status(source)?.size ?? 0
        let isSmall = address.kind == .azure && size > Self.azureBytes && size <= Self.partBytes
        let options = [
            "SYNC_STRATEGY=OVERWRITE", "NUM_THREADS=4",
            "CHUNK_SIZE=\(isSmall ? Self.azureBytes : max(Self.partBytes, size / 900))",
        ]
        let asked = Unmanaged.passRetained(Question(isWanted))
        defer { asked.release() }
        let sent = StoreAnswers.hearing {
            // Lets GDAL take parts of less than 8 MB, one after the other.
            GDALRuntime.with("VSIS3_SIMULATE_THREADING", isSmall ? "YES" : "NO") {
                StringList.withConstant(options) { options in
                    VSISync(
                        source, target, options,
                        { _, _, question in
                            guard let question else { return 1 }
                            return Unmanaged<Question>.fromOpaque(question).takeUnretainedValue().ask()
                                ? 1 : 0
                        }, asked.toOpaque(), nil)
                }
            }
        }
        guard sent.value == 1 else {
            let isSilent = sent.words.hasSuffix(" failed")
            throw StoreFailure((isSilent ? StoreAnswers.trouble(at: target) : nil) ?? sent.words, address)
        }
    }

    /// A question that GDAL carries through C.
    private final class Question {
        let ask: () -> Bool
        init(_ ask: @escaping () -> Bool) { self.ask = ask }
    }

    /// An address under which a browser may read a file for a while; of Azure's files without what signs it.
    ///
    /// - Throws: `StoreFailure` when the credentials cannot sign.
    public func link(to file: [String], seconds: Int) throws -> String {
        // Both of Azure's services give the same files, and GDAL signs for one.
        let path = address.path(of: file).replacing(/^\/vsiadls\//, with: "/vsiaz/")
        let signed = StoreAnswers.hearing {
            StringList.with(["EXPIRATION_DELAY=\(seconds)"]) { VSIGetSignedURL(path, $0) }
        }
        defer { VSIFree(signed.value) }
        guard let link = signed.value.map({ String(cString: $0) }) else {
            throw StoreFailure(signed.words, address)
        }
        // GDAL's signature opens the whole container, or is the token that it was given.
        return isAzure ? String(link.prefix { $0 != "?" }) : link
    }

    /// Whether links need a signature with `azureKey`.
    public var isAzure: Bool { [.azure, .dataLake].contains(address.kind) }

    /// Azure's account and its key in Base64, which signs links; nil where the credentials are others.
    public var azureKey: (account: String, key: String)? {
        func option(_ name: String) -> String? {
            VSIGetPathSpecificOption("/vsiaz/\(address.bucket)", name, nil).map { String(cString: $0) }
        }
        let named = (option("AZURE_STORAGE_CONNECTION_STRING") ?? "").split(separator: ";").map { part in
            part.split(separator: "=", maxSplits: 1).map(String.init)
        }
        func part(_ name: String) -> String? { named.first { $0.count == 2 && $0[0] == name }?[1] }
        guard let account = part("AccountName") ?? option("AZURE_STORAGE_ACCOUNT"),
            let key = part("AccountKey") ?? option("AZURE_STORAGE_ACCESS_KEY")
        else { return nil }
        return (account, key)
    }
}
