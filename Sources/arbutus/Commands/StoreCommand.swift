import ArgumentParser
import Basics
import Blobs
import Foundation

/// `arbutus store` shows the size of the local cache of task results and downloads, or frees space in it.
struct StoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store",
        abstract: "Manages the cache of finished tasks and downloads.",
        subcommands: [StoreSize.self, StoreCollect.self])
}

struct StoreSize: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "size", abstract: "Shows the size of the cache.")

    @OptionGroup var storeOptions: StoreOptions

    @Flag(help: "Write the cache statistics as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let store = BlobStore(reading: try storeOptions.existing())
        let report = CacheReport(folder: store.folder, usage: store.usage())
        try Terminal.print(json ? JSONText.of(report) : report.text)
    }
}

struct StoreCollect: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gc",
        abstract: "Deletes old downloads, then old results, until the cache is within its limit.")

    @OptionGroup var storeOptions: StoreOptions

    @Flag(help: "Delete everything that no running job needs.")
    var all = false

    @Flag(help: "Write the cache statistics as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let store = try BlobStore(folder: storeOptions.existing())
        let freed = store.collect(everything: all)
        let report = CacheReport(folder: store.folder, usage: store.usage(), freed: freed)
        try Terminal.print(json ? JSONText.of(report) : report.text)
    }
}

extension StoreOptions {
    /// Returns the cache folder without creating it, because a missing folder is probably a typo.
    fileprivate func existing() throws -> String {
        let folder = try folder()
        guard BlobStore.exists(in: folder) else {
            throw StoreError(
                "there is no cache in \(folder.onOneLine); the first run creates one. To use another "
                    + "folder, set --store")
        }
        return folder
    }
}

/// The report of `store size` and `store gc`.
struct CacheReport: Codable, Equatable {
    var folder: String
    var usage: BlobStore.Usage
    /// The bytes that `gc` freed.
    var freed: Int?

    var text: String {
        var table = Table([.left, .left])
        table.add("folder", folder)
        table.add("tasks", "\(usage.blobs)")
        if usage.downloadBytes > 0 { table.add("downloads", Quantity.bytes(usage.downloadBytes)) }
        table.add("size", "\(Quantity.bytes(usage.bytes)) of at most \(Quantity.bytes(usage.limit))")
        if let freed { table.add("freed", Quantity.bytes(freed)) }
        return table.text
    }
}
