import Basics
import Cluster
import Foundation
import Products
import Requests

/// Derives a descriptive job title from a request.
extension MosaicRequest {
    /// Returns the request's title, or else its outputs, place and dates, such as `ndvi near Graz, 2024-07-01
    /// to 2024-07-31`. It is no part of the request, so no output depends on it.
    ///
    /// - Parameter town: the nearest town, if known.
    func jobTitle(near town: String?) -> String {
        guard title == nil else { return jobTitle }
        let subject = RequestExtent(self)
        let degrees = subject.centre.map { longitude, latitude in
            String(format: "at %.2f° ", abs(latitude)) + (latitude < 0 ? "S" : "N")
                + String(format: " %.2f° ", abs(longitude)) + (longitude < 0 ? "W" : "E")
        }
        let tiles =
            subject.tiles.count > 3 ? "\(subject.tiles.count) tiles" : subject.tiles.joined(separator: " ")
        let place = town.map { "near \($0)" } ?? degrees ?? (tiles.isEmpty ? nil : "of \(tiles)")
        let what = [jobTitle, place].compactMap(\.self).joined(separator: " ")
        // A change detection is named after its two periods rather than the whole date range.
        if let change = changeCaption(latitude: subject.centre?.latitude ?? 0) {
            return JobHeader.title("\(what): \(change)")
        }
        return JobHeader.title(what + (subject.dates.map { ", \($0.sentence)" } ?? ""))
    }
}
