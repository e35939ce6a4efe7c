import Foundation
import Mosaic
import Raster

extension Json {
    /// The most bytes that an item may have.
    static let sizeLimit = 64 << 20

    /// - Throws: `SceneError` when the bytes are no JSON.
    init(parsing bytes: [UInt8], called name: String, remedy: String = "restore the file") throws {
        do { self = try Json(bytes) } catch {
            throw SceneError("cannot read \(name.onOneLine): it is not valid JSON (\(error)); \(remedy)")
        }
    }

    /// The value as Foundation has it; nil when a string in it is no Unicode.
    var foundation: Any? {
        do { return try JSONSerialization.jsonObject(with: Data(text), options: .fragmentsAllowed) } catch {
            return nil
        }
    }
}
