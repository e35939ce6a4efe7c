import Foundation

/// Exports map entries as GPX 1.1: points as waypoints, lines and polygon outlines as tracks.
enum GpxWriter {
    static func write(_ entries: [Entry]) -> [UInt8] {
        var text: [UInt8] = []
        text.write("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<gpx version=\"1.1\" creator=\"Arbutus\" ")
        text.write("xmlns=\"http://www.topografix.com/GPX/1/1\" xmlns:arbutus=\"urn:x-arbutus:entry\">\n")
        // The format wants all waypoints before the first track.
        let parts = entries.flatMap { entry in
            let parts = if case .several(let parts) = entry.shape { parts } else { [entry.shape] }
            return parts.map { (entry, $0) }
        }
        for (entry, part) in parts {
            if case .point(let position) = part { text.write(entry, at: position) }
        }
        for (entry, part) in parts {
            switch part {
            case .line(let line): text.write(entry, along: [line], isArea: false)
            case .area(let rings): text.write(entry, along: rings, isArea: true)
            case .point, .several: continue
            }
        }
        text.write("</gpx>\n")
        return text
    }
}

extension [UInt8] {
    fileprivate mutating func write(_ entry: Entry, at position: Entry.Position) {
        write("<wpt \(position.attributes)>")
        if let date = entry.date { write(element: "time", date.count == 10 ? date + "T00:00:00Z" : date) }
        write(element: "name", entry.name)
        write(element: "desc", entry.note)
        writeExtensions(entry, isArea: false)
        write("</wpt>\n")
    }

    fileprivate mutating func write(_ entry: Entry, along lines: [[Entry.Position]], isArea: Bool) {
        write("<trk>")
        write(element: "name", entry.name)
        write(element: "desc", entry.note)
        writeExtensions(entry, isArea: isArea)
        for line in lines {
            write("<trkseg>")
            for position in line { write("<trkpt \(position.attributes)/>") }
            write("</trkseg>")
        }
        write("</trk>\n")
    }

    private mutating func writeExtensions(_ entry: Entry, isArea: Bool) {
        write("<extensions>")
        if isArea { write(element: "arbutus:kind", "area") }
        write(element: "arbutus:date", entry.date)
        write(element: "arbutus:creator", entry.creator)
        write(element: "arbutus:shared", "\(entry.isShared)")
        write(element: "arbutus:id", entry.id.uuidString.lowercased())
        write("</extensions>")
    }
}

extension Entry.Position {
    /// The `lat` and `lon` attributes, with the longitude wrapped to ±180° as GPX requires.
    fileprivate var attributes: String {
        let turned = longitude > 180 ? longitude - 360 : longitude < -180 ? longitude + 360 : longitude
        return "lat=\"\(latitude.decimalText)\" lon=\"\(turned.decimalText)\""
    }
}
