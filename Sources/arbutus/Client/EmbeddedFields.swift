import Basics
import CDispatch
import Files
import Formats
import Foundation
import Plans
import Requests
import Vectors

/// Embeds local model and field files in a request before it is submitted, so that nodes need not read them.
extension MosaicRequest {
    /// Validates the models that are stored on this machine, and embeds small ones in the request.
    ///
    /// - Throws: an error if a model is invalid or an expression calls it wrongly.
    mutating func embedModels() throws {
        var known = [String: PlannedModel]()
        var bytesLeft = 8 << 20
        for (name, path) in (models ?? [:]).sorted(by: { $0.key < $1.key }) {
            var info = stat()
            guard path.hasPrefix("/"), stat(path, &info) == 0 else { continue }
            known[name] = try ModelStore.planned(name, at: path, from: SourceLocations())
            guard info.st_size <= bytesLeft, let bytes = FileManager.default.contents(atPath: path) else {
                continue
            }
            models?[name] = PlannedModel.inlinePrefix + bytes.base64EncodedString()
            bytesLeft -= bytes.count
        }
        if !known.isEmpty { try resolved(ownBands: [], models: known).validate() }
    }

    /// Embeds the geometries and names of a local fields file in the request. The nodes then need neither the
    /// file nor permission to read it.
    ///
    /// - Returns: warnings and notes for the user.
    /// - Throws: `RequestError` when the file cannot be read, or holds more than a request can carry.
    mutating func embedFields() throws -> [String] {
        var info = stat()
        guard let path = fieldsPath, Location(path).isAbsoluteLocal, stat(path, &info) == 0
        else { return [] }
        let file: FieldFile
        do {
            file = try FieldFile.read(SourceAccess(path), FieldColumns(self))
            fields = try file.geoJSON()
            fieldID = file.nameProperty
            fieldLayer = nil
            fieldPlace = nil
            fieldCRS = nil
        } catch let error as RasterError {
            throw RequestError("cannot use the fields \(path.onOneLine): \(error)")
        }
        try validate()
        return file.warnings.map { "warning: \($0)" } + [FieldOutlines.naming(by: file.nameColumn ?? "")]
            + file.notes
    }
}
