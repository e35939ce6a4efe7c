import Basics
import Plans
import Tables

// Lists the types of a table's columns for its `.csvt` file. Without one, GDAL and QGIS read only text.

extension MosaicPlan {
    /// The text of the `.csvt` file, which is the same for all tables of the plan.
    var columnTypes: String {
        guard case .tables(let tables, _) = result else { return "" }
        let kept = tables.fields.kept.map(\.columnType)
        func numbers(_ count: Int) -> [String] { Array(repeating: "Real", count: count) }
        var types = ["String"]
        if listsPixels {
            types += kept + ["Real", "Real", "String"] + numbers(3 + layers.count * mosaicCount)
        } else {
            types += ["Date", "Date", "Integer"] + numbers(RowFormat(rules.statistics).titles.count - 4)
            types += AreaCells(self).columnTypes + kept
        }
        return types.joined(separator: ",") + "\n"
    }
}

extension FieldColumn {
    /// A column without a declared type is text unless it has only numbers, and no codes such as 007.
    fileprivate var columnType: String {
        let texts = Set(values).subtracting([""])
        guard kind == .number || kind == nil && !texts.isEmpty else { return "String" }
        if texts.allSatisfy({ Int($0)?.description == $0 }) { return "Integer64" }
        guard kind == nil else { return "Real" }
        let number = compiled(/-?(?:0|[1-9][0-9]{0,14})(?:\.[0-9]+)?(?:[eE][-+]?[0-9]+)?/)
        // Values such as 1.1 and 1.10 are codes, too.
        let areDistinct = Set(texts.map { Double($0) }).count == texts.count
        return areDistinct && texts.allSatisfy { $0.wholeMatch(of: number) != nil } ? "Real" : "String"
    }
}
