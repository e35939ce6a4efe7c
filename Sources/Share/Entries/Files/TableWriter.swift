import Basics
import Foundation

/// Writes CSV that spreadsheets, QGIS and GDAL open: points with latitude and longitude, other shapes as
/// well-known text.
enum TableWriter {
    static func write(_ entries: [Entry]) -> [UInt8] {
        let hasPointsAlone = entries.allSatisfy { if case .point = $0.shape { true } else { false } }
        // Without a byte order mark, Excel reads the file as Windows-1252.
        var text: [UInt8] = [0xEF, 0xBB, 0xBF]
        text.write("name,note,date,creator,shared,")
        text.write(hasPointsAlone ? "latitude,longitude,id\r\n" : "WKT,id\r\n")
        for entry in entries {
            for value in [entry.name, entry.note, entry.date ?? "", entry.creator] {
                text.write(cell: CellText.escaped(value))
                text.write(",")
            }
            text.write("\(entry.isShared),")
            if hasPointsAlone, case .point(let place) = entry.shape {
                text.write("\(place.latitude.decimalText),\(place.longitude.decimalText)")
            } else {
                text.write(cell: WellKnownText.write(entry.shape))
            }
            text.write(",\(entry.id.uuidString.lowercased())\r\n")
        }
        return text
    }
}

extension [UInt8] {
    /// Appends a value between quotation marks, where it needs them.
    fileprivate mutating func write(cell text: String) {
        let isPlain = text.utf8.allSatisfy {
            $0 > 0x20 && $0 != UInt8(ascii: ",") && $0 != UInt8(ascii: "\"")
        }
        guard !isPlain else { return write(text) }
        append(UInt8(ascii: "\""))
        for byte in text.utf8 {
            if byte == UInt8(ascii: "\"") { append(byte) }
            append(byte)
        }
        append(UInt8(ascii: "\""))
    }
}
