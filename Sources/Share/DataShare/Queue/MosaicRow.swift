import Foundation
import Requests

/// The outputs of a finished job, from which the rows of the database table `mosaic` are built.
struct FinishedMosaic: Equatable, Sendable {
    /// Why some tasks failed; nil if the mosaic is complete.
    let partialReason: String?
    /// `mosaic.json`: a STAC item, whose assets are the files.
    let item: [UInt8]
    /// The http address of the folder that has the files, without a slash at the end.
    let address: String
}

/// A row of the table `mosaic`. A job has one for each index and period.
struct MosaicRow: Equatable {
    let index: String
    let title: String
    /// This column and the following ones hold JSON text.
    let footprint: String
    let stac: String
    let outputs: String
    let statistics: String?

    /// Returns the rows of a finished job.
    ///
    /// - Throws: `DatabaseError` if its STAC item is invalid.
    static func all(of mosaic: FinishedMosaic) throws -> [MosaicRow] {
        let item = try item(of: mosaic)
        // The table stores the whole document, including the members that are not decoded.
        let document = try JSONSerialization.jsonObject(with: Data(mosaic.item)) as? [String: Any] ?? [:]
        var assets = document["assets"] as? [String: [String: Any]] ?? [:]
        for (name, asset) in item.assets { assets[name]?["href"] = "\(mosaic.address)/\(asset.file)" }
        let stac = try json(document.merging(["assets": assets]) { $1 })
        let footprint = try json(document["geometry"] ?? [:])
        let names = item.assets.values.map(\.file)
        return try item.assets.sorted { $0.key < $1.key }.compactMap { name, asset in
            guard asset.roles?.contains("data") == true else { return nil }
            // The files of an index begin with its name: ndvi.tif, ndvi.png, ndvi.3857.png.
            let files = names.filter { $0.hasPrefix(name + ".") }.map { ($0, "\(mosaic.address)/\($0)") }
            let band = (assets[name]?["bands"] as? [[String: Any]])?.first
            return MosaicRow(
                index: name, title: item.title ?? asset.title ?? name, footprint: footprint, stac: stac,
                outputs: try json(Dictionary(files) { first, _ in first }),
                statistics: try band?["statistics"].map(json))
        }
    }

    /// Returns the URL of the Web Mercator image for map overlays; nil if the job made none.
    static func overlay(of mosaic: FinishedMosaic) throws -> String? {
        let asset = try item(of: mosaic).assets.values.first { $0.href.hasSuffix(".3857.png") }
        return asset.map { "\(mosaic.address)/\($0.file)" }
    }

    private static func item(of mosaic: FinishedMosaic) throws -> ResultItem {
        guard let item = ResultItem(parsing: mosaic.item) else {
            throw DatabaseError(
                .schema, "mosaic.json at \(mosaic.address) is not a STAC item; run the job again")
        }
        return item
    }

    private static func json(_ value: Any) throws -> String {
        let options: JSONSerialization.WritingOptions = [
            .sortedKeys, .withoutEscapingSlashes, .fragmentsAllowed,
        ]
        return String(
            decoding: try JSONSerialization.data(withJSONObject: value, options: options), as: UTF8.self)
    }
}
