import Foundation
import Mosaic
import Scenes

/// A product's profile in a file, as `--product FILE.yaml` names it. A request carries its text, so that no
/// node needs the file.
enum ProfileFile {
    /// Whether a request's `product` is a path.
    static func isMeant(_ text: String) -> Bool {
        !text.contains(where: \.isNewline) && !text.hasPrefix("{") && text.contains { "./".contains($0) }
    }

    /// The name of a product or the text of a profile, checked.
    ///
    /// - Throws: `RequestError` for a file that cannot be read, and for what is no product.
    static func product(_ given: String) throws -> String {
        guard isMeant(given) else {
            _ = try Product(requested: given)
            return given
        }
        do {
            let bytes = try? FileHandle(forReadingAtPath: given)?.read(upToCount: 1 << 20)
            guard let text = bytes.flatMap({ String(ofFile: $0) }) else {
                throw RequestError("it is missing, empty or no text; give a YAML file")
            }
            return try Product(yaml: text).text
        } catch let error as RequestError {
            throw RequestError("cannot use the profile \(RequestError.quoted(given)): \(error)")
        }
    }
}
