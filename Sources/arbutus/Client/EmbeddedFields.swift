import Foundation
import Mosaic
import Raster
import Vectors

extension MosaicRequest {
    /// Takes the fields of a file on this machine into the request, with their names. The nodes then need
    /// neither the file nor leave to read it.
    ///
    /// - Throws: `RequestError` when the file cannot be read, or holds more than a request can carry.
    mutating func embedFields() throws {
        var facts = stat()
        guard let path = fieldsPath, path.hasPrefix("/"), !path.hasPrefix("/vsi"), stat(path, &facts) == 0
        else { return }
        do {
            fields = try FieldFile.read(SourceAccess(path), FieldColumns(id: fieldID)).geoJSON()
            fieldID = nil
        } catch let error as RasterError {
            throw RequestError("cannot use the fields \(path.onOneLine): \(error)")
        }
        try validate()
    }
}
