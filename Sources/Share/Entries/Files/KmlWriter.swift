import Foundation

/// Exports map entries as KML 2.2 for Google Earth, QGIS and phones.
enum KmlWriter {
    static func write(_ entries: [Entry]) -> [UInt8] {
        var text: [UInt8] = []
        text.write("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n")
        text.write("<kml xmlns=\"http://www.opengis.net/kml/2.2\"><Document>\n")
        for entry in entries { text.write(entry) }
        text.write("</Document></kml>\n")
        return text
    }
}

extension [UInt8] {
    fileprivate mutating func write(_ entry: Entry) {
        write("<Placemark>")
        write(element: "name", entry.name)
        write(element: "description", HTMLText.html(entry.note))
        if let date = entry.date { write("<TimeStamp><when>\(date)</when></TimeStamp>") }
        write("<ExtendedData>")
        let data = [
            ("creator", entry.creator), ("shared", "\(entry.isShared)"),
            ("id", entry.id.uuidString.lowercased()),
        ]
        for (name, value) in data where !value.isEmpty {
            write("<Data name=\"\(name)\">")
            write(element: "value", value)
            write("</Data>")
        }
        write("</ExtendedData>")
        write(kml: entry.shape)
        write("</Placemark>\n")
    }

    private mutating func write(kml shape: Entry.Shape) {
        switch shape {
        case .point(let position): write(positions: [position], in: "Point")
        case .line(let positions): write(positions: positions, in: "LineString")
        case .area(let rings):
            write("<Polygon>")
            for (index, ring) in rings.enumerated() {
                let boundary = index == 0 ? "outerBoundaryIs" : "innerBoundaryIs"
                write("<\(boundary)>")
                write(positions: ring, in: "LinearRing")
                write("</\(boundary)>")
            }
            write("</Polygon>")
        case .several(let parts):
            write("<MultiGeometry>")
            for part in parts { write(kml: part) }
            write("</MultiGeometry>")
        }
    }

    private mutating func write(positions: [Entry.Position], in element: String) {
        write("<\(element)><coordinates>")
        for (index, position) in positions.enumerated() {
            write(
                "\(index == 0 ? "" : " ")\(position.longitude.decimalText),\(position.latitude.decimalText)")
        }
        write("</coordinates></\(element)>")
    }
}
