import Cluster
import Foundation
import Mosaic
import Scenes

extension MosaicRequest {
    /// What people call the job: its title, else its outputs, place and dates, such as
    /// `ndvi near Graz, 2024-07-01 to 2024-07-31`. It is no part of the request, so no output depends on it.
    ///
    /// - Parameter town: the nearest one, where somebody knows.
    func jobTitle(near town: String?) -> String {
        guard title == nil else { return jobTitle }
        let subject = RequestSubject(self)
        let degrees = subject.middle.map { longitude, latitude in
            String(format: "at %.2f° ", abs(latitude)) + (latitude < 0 ? "S" : "N")
                + String(format: " %.2f° ", abs(longitude)) + (longitude < 0 ? "W" : "E")
        }
        let tiles =
            subject.tiles.count > 3 ? "\(subject.tiles.count) tiles" : subject.tiles.joined(separator: " ")
        let place = town.map { "near \($0)" } ?? degrees ?? (tiles.isEmpty ? nil : "of \(tiles)")
        let what = [jobTitle, place].compactMap(\.self).joined(separator: " ")
        // A change reads two periods, and not all dates that were found.
        if let change = changeCaption(latitude: subject.middle?.latitude ?? 0) {
            return JobHeader.title("\(what): \(change)")
        }
        return JobHeader.title(what + (subject.dates.map { ", \($0.sentence)" } ?? ""))
    }
}
