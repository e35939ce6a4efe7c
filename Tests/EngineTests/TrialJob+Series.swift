import CGDAL
import Foundation
import Requests
import TestSupport

/// Generates time series of synthetic scenes for tests.
extension TrialJob {
    /// Noise, which does not compress and differs from date to date.
    static func noise(_ x: Int, _ y: Int, date: Int, band: Int) -> Int {
        let mixed = (x &* 0x9E37_79B1 ^ y &* 0x85EB_CA77 ^ (date * 8 + band) &* 0x27D4_EB2F) & 0xFFFF_FFFF
        return (((mixed ^ (mixed &>> 15)) &* 0x2C1B_3C6D) & 0xFFFF_FFFF) &>> 20
    }

    /// Writes daily scenes of one place, starting on 2020-01-01. A fifth of their pixels are clouds.
    ///
    /// - Parameters:
    ///   - images: how many dates have distinct pixels; later dates get copies of their files.
    ///   - tile: width and height of the files' blocks.
    static func series(
        dates: Int, images: Int = .max, columns: Int, rows: Int, tile: (Int, Int) = (256, 256),
        colours: Bool = false
    ) throws -> TrialJob {
        let trial = try TrialJob()
        trial.request.provenance = false
        let assets = ["red": "B04", "nir": "B08", "scl": "SCL"]
            .merging(colours ? ["green": "B03", "blue": "B02"] : [:]) { $1 }
        for date in 0..<dates {
            var bands: [String: TinyBand] = [:]
            for (number, name) in assets.values.sorted().enumerated() where date < images {
                let isMask = name == "SCL"
                bands[name] = TinyBand(columns: columns, rows: rows) { x, y in
                    let noise = noise(x, y, date: date, band: number)
                    return Double(!isMask ? 1100 + noise : noise % 5 == 0 ? 9 : 4)
                }.with {
                    $0.type = isMask ? GDALByte : GDT_UInt16
                    $0.options = [
                        "TILED=YES", "BLOCKXSIZE=\(tile.0)", "BLOCKYSIZE=\(tile.1)", "COMPRESS=DEFLATE",
                        "ZLEVEL=1",
                    ]
                }
            }
            let folder = try trial.scene("d\(date)", bands, item: item(date, assets))
            for name in assets.values where date >= images {
                try FileManager.default.copyItem(
                    atPath: "\(trial.folder)/d\(date % images)/\(name).tif", toPath: "\(folder)/\(name).tif")
            }
        }
        return trial
    }

    private static func item(_ date: Int, _ assets: [String: String]) -> String {
        let time = Date(timeIntervalSince1970: Double(1_577_872_800 + date * 86_400)).ISO8601Format()
        let links = assets.map { #""\#($0)": {"href": "\#($1).tif", "roles": ["data"]}"# }
        return """
            {"type": "Feature", "stac_version": "1.0.0", "id": "d\(date)",
             "properties": {"datetime": "\(time)", "earthsearch:boa_offset_applied": true},
             "assets": {\(links.joined(separator: ", "))}}
            """
    }

    /// Points the request's scenes at a server that serves this fixture's folder.
    func read(from server: MockServer) {
        request.scenes = request.scenes.map { server.address + $0.dropFirst(folder.count) + "/item.json" }
    }
}
