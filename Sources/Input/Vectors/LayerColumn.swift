import CGDAL
import Plans

/// An attribute column of an open GDAL vector layer, whose values it reads as text.
struct LayerColumn {
    let name: String
    private let index: Int32
    private let type: OGRFieldType
    private let isBoolean: Bool
    private let isFloat32: Bool

    var kind: FieldColumn.Kind {
        isBoolean ? .boolean : [OFTInteger, OFTInteger64, OFTReal].contains(type) ? .number : .text
    }

    /// Returns all columns of a layer except binary ones.
    static func all(of layer: OGRLayerH) -> [LayerColumn] {
        let definition = OGR_L_GetLayerDefn(layer)
        return (0..<OGR_FD_GetFieldCount(definition)).compactMap { index in
            let field = OGR_FD_GetFieldDefn(definition, index)
            let type = OGR_Fld_GetType(field)
            guard type != OFTBinary else { return nil }
            return LayerColumn(
                name: String(cString: OGR_Fld_GetNameRef(field)), index: index, type: type,
                isBoolean: OGR_Fld_GetSubType(field) == OFSTBoolean,
                isFloat32: OGR_Fld_GetSubType(field) == OFSTFloat32)
        }
    }

    /// Returns whether the feature's value in this column is a non-integer number.
    func hasFraction(_ feature: OGRFeatureH) -> Bool {
        guard type == OFTReal else { return false }
        let number = OGR_F_GetFieldAsDouble(feature, index)
        return number != number.rounded()
    }

    /// Returns the feature's value in this column, or an empty string for null.
    func text(_ feature: OGRFeatureH) -> String {
        guard OGR_F_IsFieldSetAndNotNull(feature, index) != 0 else { return "" }
        if isBoolean { return OGR_F_GetFieldAsInteger(feature, index) == 0 ? "false" : "true" }
        var text = String(cString: OGR_F_GetFieldAsString(feature, index))
        if type == OFTDate || type == OFTDateTime { text = text.replacing("/", with: "-") }
        // A .dbf column has a fixed width in bytes, which may truncate a character.
        while text.last == "\u{FFFD}" { text.removeLast() }
        guard type == OFTReal else { return text }
        // A .dbf column pads numbers with decimals up to its width.
        let number = OGR_F_GetFieldAsDouble(feature, index)
        if abs(number) < 1e18, let integer = Int(exactly: number) { return "\(integer)" }
        return isFloat32 ? "\(Float(number))" : "\(number)"
    }
}
