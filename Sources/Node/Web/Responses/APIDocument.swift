import Basics
import NIOCore
import Requests

/// Builds the OpenAPI 3.1 document that `GET /api` returns.
enum APIDocument {
    /// Inserts the current request schema and program version into the bundled `openapi.json`.
    ///
    /// - Throws: when the file is no JSON.
    static func completed(_ file: ByteBuffer) throws -> JSONValue {
        let document = try JSONValue(parsing: file.readableBytesView)
        let request = try JSONValue(parsing: RequestSchema.text.utf8)
        return document.setting(["components", "schemas", "MosaicRequest"], to: request)
            .setting(["info", "version"], to: .text(ArbutusVersion.string))
    }
}

extension JSONValue {
    /// Returns a copy with the value at a key path replaced, or an unchanged copy if the path does not exist.
    fileprivate func setting(_ path: some Collection<String>, to value: JSONValue) -> JSONValue {
        guard let name = path.first else { return value }
        guard case .object(var fields) = self, let inner = fields[name] else { return self }
        fields[name] = inner.setting(path.dropFirst(), to: value)
        return .object(fields)
    }
}
