import Foundation

/// The outputs of a job.
struct FinishedMosaic: Equatable, Sendable {
    /// Some tasks failed; why. Nil: it is complete.
    let lack: String?
    /// `mosaic.json`: a STAC item, whose assets are the files.
    let item: [UInt8]
    /// The http address of the folder that has the files, without a slash at the end.
    let address: String
}

/// A mosaic as the table `mosaic` has it: one for each index, and period, of a job.
struct MosaicRow: Equatable {
    let index: String
    let title: String
    /// The rest as JSON.
    let footprint: String
    let stac: String
    let outputs: String
    let statistics: String?

    /// The rows of a finished job.
    ///
    /// - Throws: `DatabaseError` when its STAC item is none.
    static func all(of mosaic: FinishedMosaic) throws -> [MosaicRow] {
        guard let item = try JSONSerialization.jsonObject(with: Data(mosaic.item)) as? [String: Any],
            let assets = item["assets"] as? [String: [String: Any]]
        else {
            throw DatabaseError(
                .schema, "mosaic.json at \(mosaic.address) is not a STAC item; run the job again")
        }
        let placed = assets.mapValues { asset in
            asset.merging(["href": address(of: asset, in: mosaic) ?? ""]) { $1 }
        }
        let stac = try json(item.merging(["assets": placed]) { $1 })
        let footprint = try json(item["geometry"] ?? [:])
        return try assets.keys.sorted().compactMap { name in
            guard let asset = assets[name], (asset["roles"] as? [String])?.contains("data") == true else {
                return nil
            }
            // The files of an index begin with its name: ndvi.tif, ndvi.png, ndvi.3857.png.
            let files = assets.values.compactMap { asset -> (String, String)? in
                guard let file = Self.file(of: asset), file.hasPrefix(name + "."),
                    let address = Self.address(of: asset, in: mosaic)
                else { return nil }
                return (file, address)
            }
            let band = (asset["bands"] as? [[String: Any]])?.first
            let title = (item["properties"] as? [String: Any])?["title"] as? String
            return MosaicRow(
                index: name, title: title ?? asset["title"] as? String ?? name, footprint: footprint,
                stac: stac,
                outputs: try json(Dictionary(files) { first, _ in first }),
                statistics: try band?["statistics"].map(json))
        }
    }

    /// The address of the picture that browsers put between two corners; nil when the job made none.
    static func overlay(of mosaic: FinishedMosaic) throws -> String? {
        let item = try JSONSerialization.jsonObject(with: Data(mosaic.item)) as? [String: Any]
        let assets = item?["assets"] as? [String: [String: Any]] ?? [:]
        return assets.values.first { file(of: $0)?.hasSuffix(".3857.png") == true }.flatMap {
            address(of: $0, in: mosaic)
        }
    }

    /// The item names its files beside itself: `./ndvi.tif`.
    private static func file(of asset: [String: Any]) -> String? {
        (asset["href"] as? String).map { String($0.hasPrefix("./") ? $0.dropFirst(2) : $0[...]) }
    }

    private static func address(of asset: [String: Any], in mosaic: FinishedMosaic) -> String? {
        file(of: asset).map { "\(mosaic.address)/\($0)" }
    }

    private static func json(_ value: Any) throws -> String {
        let options: JSONSerialization.WritingOptions = [
            .sortedKeys, .withoutEscapingSlashes, .fragmentsAllowed,
        ]
        return String(
            decoding: try JSONSerialization.data(withJSONObject: value, options: options), as: UTF8.self)
    }
}
