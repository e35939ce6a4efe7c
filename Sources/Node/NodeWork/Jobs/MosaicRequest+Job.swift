import Basics
import Cluster
import Foundation
import Products
package import Requests

/// Derives what a job needs from its request, such as its title.
extension MosaicRequest {
    /// The paths and URLs of everything that the request names.
    package var addresses: [String] {
        let assets = (found ?? []).flatMap { $0.bands.values.map(\.href) }
        return scenes + rasterPaths + [clipPath, fieldsPath, maskFile].compactMap(\.self) + assets
    }

    /// Whether the search found scenes on the nodes' disks.
    package var hasListedScenes: Bool { found?.contains { $0.address != nil } == true }

    /// Encodes the request canonically, so that equal requests give equal bytes.
    package func jobContent() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return Array(try encoder.encode(self))
    }

    /// The request's title, or else the names of its outputs.
    package var jobTitle: String {
        let names = functionProbe?.outputs.map(\.name) ?? outputNames
        return JobHeader.title(title ?? (names.isEmpty ? "ndvi" : names.joined(separator: ", ")))
    }

    /// Returns the request's title, or else its outputs, place and dates, such as `ndvi near Graz, 2024-07-01
    /// to 2024-07-31`. It is no part of the request, so no output depends on it.
    ///
    /// - Parameters:
    ///   - town: the nearest town, if known.
    ///   - taken: the titles of other jobs. A default title that is among them gets a number, such as `(2)`.
    package func jobTitle(near town: String?, avoiding taken: [String]) -> String {
        guard title == nil else { return jobTitle }
        let plain = JobHeader.title(defaultTitle(near: town))
        // A title has at most 200 characters, including the number.
        let stem = String(plain.prefix(190))
        let similar = Set(taken.filter { $0.hasPrefix(stem) })
        var candidate = plain
        var number = 1
        while similar.contains(candidate) {
            number += 1
            candidate = "\(stem) (\(number))"
        }
        return JobHeader.title(candidate)
    }

    private func defaultTitle(near town: String?) -> String {
        let subject = RequestExtent(self)
        let degrees = subject.centre.map { longitude, latitude in
            String(format: "at %.2f° ", abs(latitude)) + (latitude < 0 ? "S" : "N")
                + String(format: " %.2f° ", abs(longitude)) + (longitude < 0 ? "W" : "E")
        }
        let tiles =
            subject.tiles.count > 3 ? "\(subject.tiles.count) tiles" : subject.tiles.joined(separator: " ")
        let place = town.map { "near \($0)" } ?? degrees ?? (tiles.isEmpty ? nil : "of \(tiles)")
        let what = [jobTitle, place].compactMap(\.self).joined(separator: " ")
        let latitude = subject.centre?.latitude ?? 0
        // A change detection is named after its two periods rather than the whole date range.
        if let change = changeCaption(latitude: latitude) { return "\(what): \(change)" }
        let dates: String? = selectedPeriodsCaption(latitude: latitude) ?? subject.dates?.sentence
        return dates.map { "\(what), \($0)" } ?? what
    }
}
