import Basics
import Foundation
import Requests

/// A row of the legacy table `overlays`, with which clients of the predecessor system request an image of a
/// bounding box.
struct OverlayRow {
    /// The id of the resulting request. It changes only when the row's corners or resolution do.
    let id: UUID
    let overlay: Int
    let creator: String?
    let name: String?
    let description: String?
    /// Latitudes and longitudes of two opposite corners, in whichever order they were typed.
    let corners: [Double?]
    /// The pixel size in metres: 10 or 20.
    let resolution: Int?

    init(_ row: ResultRow) throws {
        id = try row.uuid("id")
        overlay = try row.value("overlay_id")
        (creator, name, description) = (row["creator"], row["data_name"], row["data_description"])
        corners = ["ul_lat", "ul_lng", "lr_lat", "lr_lng"].map { row[$0].flatMap(Double.init) }
        resolution = row["resolution"].flatMap(Int.init)
    }

    /// Converts the row into a mosaic request.
    ///
    /// - Parameter catalogue: where scenes are looked for.
    /// - Throws: `RequestError` if the corners do not form a bounding box.
    func request(from catalogue: String) throws(RequestError) -> MosaicRequest {
        let given = corners.compactMap(\.self)
        guard given.count == 4 else {
            throw RequestError("the row has no corners; fill in ul_lat, ul_lng, lr_lat and lr_lng")
        }
        var request = MosaicRequest()
        let area = Area(
            cornerLatitude: given[0], longitude: given[1], otherLatitude: given[2], otherLongitude: given[3])
        do { try area.validate() } catch let error as RequestError { throw error } catch {
            throw RequestError("\(error)")
        }
        request.area = area
        request.indices = [index]
        request.search = SceneQuery(stac: catalogue)
        if let resolution, resolution > 0 { request.resolution = Double(resolution) }
        if let title = [name, description].compactMap(\.self).first(where: { !$0.isEmpty }) {
            request.title = String(title.filter { !$0.isNewline && $0 != "\t" })
        }
        request.png = false
        request.overlay = true
        return request
    }

    /// The index that the row's name or description mentions, or else NDVI.
    private var index: String {
        let words = [name, description].compactMap(\.self).joined(separator: " ").lowercased()
            .split { !$0.isLetter && !$0.isNumber }.map(String.init)
        return words.first(where: OutputLayer.builtInNames.contains) ?? "ndvi"
    }
}
