import CGDAL
import Mosaic

/// A column of a layer that GDAL has open.
struct LayerColumn {
    let name: String
    private let place: Int32
    private let type: OGRFieldType
    private let isFlag: Bool
    private let isSingle: Bool

    var kind: FieldColumn.Kind {
        isFlag ? .boolean : [OFTInteger, OFTInteger64, OFTReal].contains(type) ? .number : .text
    }

    /// All that have texts or numbers.
    static func all(of layer: OGRLayerH) -> [LayerColumn] {
        let definition = OGR_L_GetLayerDefn(layer)
        return (0..<OGR_FD_GetFieldCount(definition)).compactMap { place in
            let field = OGR_FD_GetFieldDefn(definition, place)
            let type = OGR_Fld_GetType(field)
            guard type != OFTBinary else { return nil }
            return LayerColumn(
                name: String(cString: OGR_Fld_GetNameRef(field)), place: place, type: type,
                isFlag: OGR_Fld_GetSubType(field) == OFSTBoolean,
                isSingle: OGR_Fld_GetSubType(field) == OFSTFloat32)
        }
    }

    /// Whether a feature has a number with a fraction there.
    func hasFraction(_ feature: OGRFeatureH) -> Bool {
        guard type == OFTReal else { return false }
        let number = OGR_F_GetFieldAsDouble(feature, place)
        return number != number.rounded()
    }

    /// What a feature has there; empty for nothing.
    func text(_ feature: OGRFeatureH) -> String {
        guard OGR_F_IsFieldSetAndNotNull(feature, place) != 0 else { return "" }
        if isFlag { return OGR_F_GetFieldAsInteger(feature, place) == 0 ? "false" : "true" }
        var text = String(cString: OGR_F_GetFieldAsString(feature, place))
        if type == OFTDate || type == OFTDateTime { text = text.replacing("/", with: "-") }
        // A .dbf has room for so many bytes, which may end within a letter.
        while text.last == "\u{FFFD}" { text.removeLast() }
        guard type == OFTReal else { return text }
        // Columns of a .dbf have as many decimals as there is room.
        let number = OGR_F_GetFieldAsDouble(feature, place)
        if abs(number) < 1e18, let whole = Int(exactly: number) { return "\(whole)" }
        return isSingle ? "\(Float(number))" : "\(number)"
    }
}
