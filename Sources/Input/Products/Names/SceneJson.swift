package import Basics
package import Foundation

/// Parses JSON metadata, such as STAC items, with errors that name the file.
extension Json {
    /// The maximum size of an item in bytes.
    package static let sizeLimit = 64 << 20

    /// - Throws: `SceneError` when the bytes are not JSON.
    package init(parsing bytes: [UInt8], called name: String, remedy: String = "restore the file") throws {
        do { self = try Json(bytes) } catch {
            throw SceneError("cannot read \(name.onOneLine): it is not valid JSON (\(error)); \(remedy)")
        }
    }

    package init(stacResponse body: Data, called name: String) throws {
        try self.init(
            parsing: Array(body), called: name, remedy: "check that the URL points to a STAC API")
    }
}
