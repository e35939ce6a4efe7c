import Basics
import Foundation
import Products

/// Loads the profile given with `--product FILE.yaml`, which describes a satellite product's files and bands.
/// The request carries the profile's text, so that no node needs the file.
enum ProfileFile {
    /// Whether a request's `product` is a path.
    static func isPath(_ text: String) -> Bool {
        !text.contains(where: \.isNewline) && !text.hasPrefix("{") && text.contains { "./".contains($0) }
    }

    /// Validates the value of `--product`, and returns the product's name or the profile's text.
    ///
    /// - Throws: `RequestError` for an unreadable file, an invalid profile or an unknown product.
    static func product(_ given: String) throws -> String {
        guard isPath(given) else {
            _ = try Product(requested: given)
            return given
        }
        do {
            let bytes = try? FileHandle(forReadingAtPath: given)?.read(upToCount: 1 << 20)
            guard let text = bytes.flatMap({ String(ofFile: $0) }) else {
                throw RequestError("it is missing, empty or not a text file; give a YAML file")
            }
            return try Product(yaml: text).text
        } catch let error as RequestError {
            throw RequestError("cannot use the profile \(RequestError.quoted(given)): \(error)")
        }
    }
}
