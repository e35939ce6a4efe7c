import ArgumentParser
import Blobs
import Foundation
import Raster

struct StoreCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "store",
        abstract: "Manages the cache of finished tasks and downloads.",
        subcommands: [StoreSize.self, StoreCollect.self])
}

struct StoreSize: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "size", abstract: "Shows the size of the cache.")

    @OptionGroup var place: StoreOptions

    @Flag(help: "Write the figures as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let store = BlobStore(reading: try place.existing())
        let facts = StoreFacts(folder: store.folder, usage: store.usage())
        try Terminal.print(json ? JSONText.of(facts) : facts.text)
    }
}

struct StoreCollect: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "gc",
        abstract: "Deletes old downloads, then old results, until the cache is within its limit.")

    @OptionGroup var place: StoreOptions

    @Flag(help: "Delete everything that no running job needs.")
    var all = false

    @Flag(help: "Write the figures as JSON to stdout.")
    var json = false

    mutating func run() throws {
        let store = try BlobStore(folder: place.existing())
        let freed = store.collect(everything: all)
        let facts = StoreFacts(folder: store.folder, usage: store.usage(), freed: freed)
        try Terminal.print(json ? JSONText.of(facts) : facts.text)
    }
}

extension StoreOptions {
    /// The store's folder, which is not made here: one that is not there is a slip of the name.
    fileprivate func existing() throws -> String {
        let folder = try folder()
        guard BlobStore.exists(in: folder) else {
            throw StoreError(
                "there is no cache in \(folder.onOneLine); the first run creates one, or choose "
                    + "another with --store")
        }
        return folder
    }
}

/// What `store size` and `store gc` show.
struct StoreFacts: Codable, Equatable {
    var folder: String
    var usage: BlobStore.Usage
    /// Bytes that `gc` gave back to the disk.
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
