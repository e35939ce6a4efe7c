import Basics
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
        var document = try JSONValue(copying: Json(mosaic.item)).fields ?? [:]
        var assets = document["assets"]?.fields?.compactMapValues(\.fields) ?? [:]
        for (name, asset) in item.assets { assets[name]?["href"] = "\(mosaic.address)/\(asset.file)" }
        document["assets"] = .object(assets.mapValues(JSONValue.object))
        let stac = try JSONValue.object(document).written()
        let footprint = try (document["geometry"] ?? [:]).written()
        let names = item.assets.values.map(\.file)
        return try item.assets.sorted { $0.key < $1.key }.compactMap { name, asset in
            guard asset.roles?.contains("data") == true else { return nil }
            // The files of an index begin with its name: ndvi.tif, ndvi.png, ndvi.3857.png.
            let files = names.filter { $0.hasPrefix(name + ".") }.map {
                ($0, JSONValue.text("\(mosaic.address)/\($0)"))
            }
            let band = assets[name]?["bands"]?.list?.first
            return MosaicRow(
                index: name, title: item.title ?? asset.title ?? name, footprint: footprint, stac: stac,
                outputs: try JSONValue.object(Dictionary(files) { first, _ in first }).written(),
                statistics: try band?["statistics"]?.written())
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
}
