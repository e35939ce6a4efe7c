import Basics
import Foundation

/// Converts the sheet with coordinates in an Excel workbook (ECMA-376, SpreadsheetML) to CSV.
struct Workbook {
    /// The number format of a cell style, where it changes the meaning of the value.
    private enum Format {
        case plain, date
        /// A time that may exceed 24 hours.
        case duration
        /// A number padded with leading zeros to this many digits.
        case padded(Int)
    }

    private let parseMember: (String) throws -> XmlElement?
    private var strings: [String] = []
    private var formats: [Format] = []
    /// The number of days from the workbook's day zero to 1970.
    private var epochDays = 25_569.0
    /// The visible sheets.
    private var sheets: [(name: String, path: String)] = []

    /// - Parameter member: unpacks the archive's file at a path, and returns nil if it is missing.
    init(member: @escaping (String) throws -> [UInt8]?) throws {
        parseMember = { try member($0).map { try XmlDocument(DecodedText($0).text).root } }
        let links = try parseMember("xl/_rels/workbook.xml.rels").map { Array($0.children) } ?? []
        func path(where isWanted: (XmlElement) -> Bool) -> String? {
            links.first(where: isWanted)?.attribute("Target").map {
                $0.hasPrefix("/") ? String($0.dropFirst()) : "xl/" + $0
            }
        }
        let workbook = try parseMember("xl/workbook.xml")
        if ["1", "true"].contains(workbook?["workbookPr"]?.attribute("date1904")) { epochDays -= 1462 }
        for sheet in workbook?["sheets"].map({ Array($0.children) }) ?? [] {
            guard sheet.attribute("state") ?? "visible" == "visible",
                let path = path(where: { $0.attribute("Id") == sheet.attribute("id") })
            else { continue }
            sheets.append((sheet.attribute("name") ?? "", path))
        }
        let shared = path { $0.attribute("Type")?.hasSuffix("/sharedStrings") == true }
        strings = try parseMember(shared ?? "xl/sharedStrings.xml")?.children.map(Self.text) ?? []
        formats = try parseMember("xl/styles.xml").map(Self.formats) ?? []
    }

    /// The first sheet with coordinates, as CSV.
    ///
    /// - Throws: `FeatureError` with the first sheet's reason when there is none.
    func content(limit: Int, choice: FeatureReadOptions) throws -> FeatureFile.Content {
        var (found, names): ([UInt8]?, [String]) = (nil, [])
        var reason: String?
        for sheet in try choice.layers(of: sheets, name: \.name) {
            guard let data = try parseMember(sheet.path)?["sheetData"] else { continue }
            let text = try table(data, limit: limit)
            guard text.contains(where: { $0 > 0x20 }) else { continue }
            do { _ = try TableHeader(text, choice) } catch {
                reason = reason ?? "sheet “\(sheet.name.tidyLine)”: \(error)"
                continue
            }
            found = found ?? text
            names.append("“\(sheet.name.tidyLine)”")
        }
        guard let found else { throw FeatureError(reason ?? "the workbook is empty") }
        let others = names.dropFirst().joined(separator: ", ")
        let warning = "The sheet \(names[0]) was read. Sheets that were left out: \(others)."
        return .text(found, warnings: others.isEmpty ? [] : [warning])
    }

    /// Converts a sheet's data to CSV. Rows and cells that the sheet omits become empty.
    private func table(_ data: XmlElement, limit: Int) throws -> [UInt8] {
        var text = [UInt8]()
        var line = 1
        for row in data.children {
            let number = min(1 << 20, row.attribute("r").flatMap { Int($0) } ?? line)
            if number > line { text += repeatElement(0x0A, count: number - line) }
            line = max(line, number) + 1
            var next = 0
            var written = 0
            for cell in row.children where cell.isNamed("c") {
                let letters = cell.attribute("r")?.utf8.prefix(3).prefix { (65...90).contains($0) }
                let column = max(next, letters.map { $0.reduce(0) { $0 * 26 + Int($1) - 64 } - 1 } ?? 0)
                next = column + 1
                let value = value(of: cell)
                guard !value.isEmpty else { continue }
                text += repeatElement(UInt8(ascii: ","), count: column - written)
                text.write("\"\(value.replacing("\"", with: "\"\""))\"")
                written = column
                guard text.count <= limit else {
                    throw FeatureError("it unpacks to more than \(limit >> 20) MiB; split the file")
                }
            }
            text.append(0x0A)
        }
        return text
    }

    private func value(of cell: XmlElement) -> String {
        let value = cell["v"]?.text ?? ""
        switch cell.attribute("t") ?? "n" {
        case "s": return Int(value).flatMap { strings.indices.contains($0) ? strings[$0] : nil } ?? ""
        case "inlineStr": return cell["is"].map(Self.text) ?? ""
        case "b": return value == "1" ? "true" : "false"
        case "n": break
        default: return value
        }
        guard let number = Double(value), number.isFinite else { return value }
        let style = cell.attribute("s").flatMap { Int($0) } ?? 0
        // Excel shows 15 digits, and stores 17.
        let text = Int(value) != nil ? value : (Double(String(format: "%.15g", number)) ?? number).decimalText
        switch formats.indices.contains(style) ? formats[style] : .plain {
        case .date where (0..<2_900_000).contains(number):
            let moment = Timestamp.text(((number - epochDays) * 86_400).rounded())
            let day = moment.prefix(10)
            let time = moment.dropFirst(11).prefix(8)
            return number < 1 ? String(time) : time == "00:00:00" ? String(day) : "\(day) \(time)"
        case .duration where (0..<2_900_000).contains(number):
            let seconds = Int((number * 86_400).rounded())
            return String(format: "%02d:%02d:%02d", seconds / 3600, seconds / 60 % 60, seconds % 60)
        case .padded(let digits) where UInt(text) != nil:
            return String(repeating: "0", count: max(0, digits - text.count)) + text
        default: return text
        }
    }

    /// Joins the text runs of a string item, without the phonetic guides that Japanese text may have.
    private static func text(_ item: XmlElement) -> String {
        let runs = item.children.compactMap { $0.isNamed("t") ? $0 : $0.isNamed("r") ? $0["t"] : nil }
        return runs.map(\.wholeText).joined().replacing("_x000D_", with: "")
            .trimmingCharacters(in: .whitespacesAndNewlines)
    }

    private static func formats(_ styles: XmlElement) -> [Format] {
        var codes: [String: String] = [:]
        for format in styles["numFmts"].map({ Array($0.children) }) ?? [] {
            codes[format.attribute("numFmtId") ?? ""] = format.attribute("formatCode")
        }
        return styles["cellXfs"]?.children.map { style -> Format in
            let id = style.attribute("numFmtId") ?? "0"
            if codes[id].map({ $0.lowercased().contains(/\[(h+|m+|s+)\]/) }) ?? (id == "46") {
                return .duration
            }
            // These built-in formats are dates or times (ECMA-376, 18.8.30).
            guard let code = codes[id] else {
                return [14...22, 27...36, 45...47, 50...58].contains { $0.contains(Int(id) ?? 0) }
                    ? .date : .plain
            }
            if code.allSatisfy({ $0 == "0" }) { return .padded(min(code.count, 30)) }
            // Units are in quotes or behind backslashes, colours and languages in brackets. The character
            // after _ or * only pads the cell.
            let withoutLiterals = code.replacing(/"[^"]*"|[\\_*].|\[[^\]]*\]/, with: "").lowercased()
            let hasDigits = withoutLiterals.replacing(/s[.,]0+/, with: "s").prefix { $0 != ";" }.contains {
                "#0?".contains($0)
            }
            return !hasDigits && withoutLiterals.contains { "dyhms".contains($0) } ? .date : .plain
        } ?? []
    }
}
