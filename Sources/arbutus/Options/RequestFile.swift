import Basics
import Foundation
import Requests
import Yams

/// Reads a request from a JSON or YAML file for `--request FILE`. `--print-request` writes such files.
enum RequestFile {
    /// Embedded field geometries take up to 48 MiB, so a file above this limit cannot be a request.
    static let maximumBytes = 64 << 20

    /// Reads a file, or stdin for `-`.
    ///
    /// - Throws: `RequestError` that names the file and what is wrong with it.
    static func read(_ path: String) throws -> MosaicRequest {
        let label = path == "-" ? "request from stdin" : "request \(RequestError.quoted(path))"
        let bytes = try content(path, label)
        guard bytes.count <= maximumBytes else {
            throw RequestError(
                "cannot read \(label): it is larger than \(maximumBytes >> 20) MiB, so it is not a request")
        }
        do {
            var request = try decode(bytes)
            if path != "-" { request.findFiles(beside: path) }
            return request
        } catch let error as RequestError {
            throw RequestError("cannot read \(label): \(error)")
        }
    }

    private static func content(_ path: String, _ label: String) throws -> Data {
        let remedy = "use --request with a JSON or YAML file"
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw RequestError("cannot read \(label): \(String(cString: strerror(errno))); \(remedy)")
        }
        defer { close(descriptor) }
        var bytes = Data()
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while bytes.count <= maximumBytes {
            let found = Foundation.read(descriptor, &buffer, buffer.count)
            if found < 0, errno == EINTR { continue }
            guard found >= 0 else {
                throw RequestError("cannot read \(label): \(String(cString: strerror(errno))); \(remedy)")
            }
            if found == 0 { break }
            bytes.append(contentsOf: buffer[..<found])
        }
        return bytes
    }

    /// Decodes YAML or JSON. Text that begins with a brace goes to the JSON decoder, which knows more
    /// escapes.
    ///
    /// - Throws: `RequestError`.
    static func decode(_ bytes: Data) throws -> MosaicRequest {
        guard let text = String(ofFile: bytes) else {
            throw RequestError("it is not text; save it as JSON or YAML in UTF-8")
        }
        guard let first = text.first(where: { !$0.isWhitespace }) else {
            throw RequestError("it is empty; write at least {}")
        }
        do {
            return try first == "{" ? decode(json: text) : YAMLDecoder().decode(from: text)
        } catch {
            throw RequestError(message(error))
        }
    }

    /// `JSONDecoder` reports neither the position of a syntax error nor which number has the wrong type, so
    /// other parsers provide these messages.
    private static func decode(json text: String) throws -> MosaicRequest {
        let bytes = Data(text.utf8)
        let composed = Result { try Yams.compose(yaml: text) }
        do {
            _ = try JSONValue(parsing: bytes)
        } catch {
            // Text in braces may also be YAML, such as {scenes: [a]}.
            guard case .success = composed else { throw error }
            return try YAMLDecoder().decode(from: text)
        }
        // For a duplicate key, Foundation silently takes the first value and other tools the last.
        if case .failure(let error as YamlError) = composed, case .duplicatedKeysInMapping = error {
            throw RequestError(message(error))
        }
        do {
            return try JSONDecoder().decode(MosaicRequest.self, from: bytes)
        } catch DecodingError.dataCorrupted {
            return try YAMLDecoder().decode(from: bytes)
        }
    }

    private static func message(_ error: any Error) -> String {
        guard let decoding = error as? DecodingError else {
            if error is RequestError { return "\(error)" }
            let reason = (error as? JsonSyntaxError)?.description ?? (error as NSError).shownReason
            return "it is not valid JSON or YAML: " + Terminal.printable(reason)
        }
        switch decoding {
        case .typeMismatch(let type, let context), .valueNotFound(let type, let context):
            return "\(keyPath(context)) must be \(noun(type))"
        case .keyNotFound(let key, let context):
            return "\(keyPath(context)) lacks \(key.stringValue)"
        case .dataCorrupted(let context):
            guard let reason = context.underlyingError else {
                return "\(keyPath(context)): \(Terminal.printable(context.debugDescription))"
            }
            if reason is RequestError { return "\(reason)" }
            let text = (reason as? YamlError).map(message) ?? (reason as NSError).shownReason
            return "it is not valid JSON or YAML: " + Terminal.printable(text)
        @unknown default: return "it is not a request"
        }
    }

    /// Returns the message of a Yams error without the source lines that it quotes.
    private static func message(_ error: YamlError) -> String {
        let lines = "\(error)".split(separator: "\n")
        let end = lines.firstIndex { $0.hasSuffix(":") } ?? 0
        let words = lines.prefix(end + 1).joined(separator: ", ").prefix(200)
        return String(words.hasSuffix(":") ? words.dropLast() : words)
    }

    private static func keyPath(_ context: DecodingError.Context) -> String {
        let text = DecodingErrorText.path(context.codingPath)
        return text.isEmpty ? "the request" : Terminal.printable(text)
    }

    private static func noun(_ type: any Any.Type) -> String {
        switch type {
        case is String.Type: "a text"
        case is Double.Type: "a number"
        case is Int.Type: "an integer"
        case is Bool.Type: "true or false"
        case is Node.Scalar.Type: "a single value"
        case is Node.Sequence.Type: "a list"
        default: "\(type)".hasPrefix("Array") ? "a list" : "a mapping of keys and values"
        }
    }
}

extension MosaicRequest {
    /// Resolves the paths in a request file. A relative path is looked up in the current folder, then beside
    /// the file.
    fileprivate mutating func findFiles(beside file: String) {
        let folder = URL(filePath: file).deletingLastPathComponent().relativePath
        func found(_ address: String) -> String {
            let path = HomeFolder.path(address)
            let beside = folder == "." ? path : "\(folder)/\(path)"
            let isRelative = !path.isEmpty && !path.hasPrefix("/") && !path.contains("://")
            let files = FileManager.default
            return isRelative && !files.fileExists(atPath: path) && files.fileExists(atPath: beside)
                ? beside : path
        }
        scenes = scenes.map(found)
        clip = clip.map(found)
        product = product.map { ProfileFile.isPath($0) ? found($0) : $0 }
        models = models?.mapValues { PlannedModel.isAddress($0) ? found($0) : $0 }
        (layers, like) = (layers?.mapValues(found), like.map(found))
    }
}

extension NSError {
    /// The message of Foundation's JSON parser, including the position.
    fileprivate var shownReason: String {
        userInfo[NSDebugDescriptionErrorKey] as? String ?? localizedDescription
    }
}
