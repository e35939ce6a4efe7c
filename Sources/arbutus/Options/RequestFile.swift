import Foundation
import Mosaic
import Yams

/// A request in a JSON or YAML file, as `--request FILE` reads it and `--print-request` writes it.
enum RequestFile {
    /// Fields take up to 48 MiB of a request; what is larger is some other file.
    static let maximumBytes = 64 << 20

    /// Reads a file, or stdin for `-`.
    ///
    /// - Throws: `RequestError` that names the file and what is wrong with it.
    static func read(_ path: String) throws -> MosaicRequest {
        let shown = path == "-" ? "request from stdin" : "request \(RequestError.quoted(path))"
        let bytes = try content(path, shown)
        guard bytes.count <= maximumBytes else {
            throw RequestError(
                "cannot read \(shown): it is larger than \(maximumBytes >> 20) MiB, so it is not a request")
        }
        do {
            var request = try decode(bytes)
            if path != "-" { request.findFiles(beside: path) }
            return request
        } catch let error as RequestError {
            throw RequestError("cannot read \(shown): \(error)")
        }
    }

    private static func content(_ path: String, _ shown: String) throws -> Data {
        let remedy = "use --request with a JSON or YAML file"
        let descriptor = path == "-" ? dup(STDIN_FILENO) : open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            throw RequestError("cannot read \(shown): \(String(cString: strerror(errno))); \(remedy)")
        }
        defer { close(descriptor) }
        var bytes = Data()
        var buffer = [UInt8](repeating: 0, count: 1 << 16)
        while bytes.count <= maximumBytes {
            let found = Foundation.read(descriptor, &buffer, buffer.count)
            if found < 0, errno == EINTR { continue }
            guard found >= 0 else {
                throw RequestError("cannot read \(shown): \(String(cString: strerror(errno))); \(remedy)")
            }
            if found == 0 { break }
            bytes.append(contentsOf: buffer[..<found])
        }
        return bytes
    }

    /// Reads YAML, and JSON, which begins with a brace, by a reader of its own: YAML's knows fewer escapes.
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
            throw RequestError(sentence(error))
        }
    }

    /// Foundation's decoder names neither the place of a syntax error nor a number of the wrong kind, so
    /// others are asked about them.
    private static func decode(json text: String) throws -> MosaicRequest {
        let bytes = Data(text.utf8)
        let composed = Result { try Yams.compose(yaml: text) }
        do {
            _ = try JSONSerialization.jsonObject(with: bytes)
        } catch {
            // Braces are YAML, too: {scenes: [a]}.
            guard case .success = composed else { throw error }
            return try YAMLDecoder().decode(from: text)
        }
        // Of a key that is given twice Foundation silently takes the first, others the last.
        if case .failure(let error as YamlError) = composed, case .duplicatedKeysInMapping = error {
            throw RequestError(sentence(error))
        }
        do {
            return try JSONDecoder().decode(MosaicRequest.self, from: bytes)
        } catch DecodingError.dataCorrupted {
            return try YAMLDecoder().decode(from: bytes)
        }
    }

    private static func sentence(_ error: any Error) -> String {
        guard let decoding = error as? DecodingError else {
            if error is RequestError { return "\(error)" }
            return "it is not valid JSON or YAML: " + Terminal.printable((error as NSError).shownReason)
        }
        switch decoding {
        case .typeMismatch(let type, let context), .valueNotFound(let type, let context):
            return "\(place(context)) must be \(noun(type))"
        case .keyNotFound(let key, let context):
            return "\(place(context)) lacks \(key.stringValue)"
        case .dataCorrupted(let context):
            guard let reason = context.underlyingError else {
                return "\(place(context)): \(Terminal.printable(context.debugDescription))"
            }
            if reason is RequestError { return "\(reason)" }
            let text = (reason as? YamlError).map(sentence) ?? (reason as NSError).shownReason
            return "it is not valid JSON or YAML: " + Terminal.printable(text)
        @unknown default: return "it is not a request"
        }
    }

    /// Yams' own words without the lines of the file that it adds to them.
    private static func sentence(_ error: YamlError) -> String {
        let lines = "\(error)".split(separator: "\n")
        let end = lines.firstIndex { $0.hasSuffix(":") } ?? 0
        let words = lines.prefix(end + 1).joined(separator: ", ").prefix(200)
        return String(words.hasSuffix(":") ? words.dropLast() : words)
    }

    private static func place(_ context: DecodingError.Context) -> String {
        let text = JSONFlaw.path(context.codingPath)
        return text.isEmpty ? "the request" : Terminal.printable(text)
    }

    private static func noun(_ type: any Any.Type) -> String {
        switch type {
        case is String.Type: "a text"
        case is Double.Type: "a number"
        case is Int.Type: "a whole number"
        case is Bool.Type: "true or false"
        case is Node.Scalar.Type: "a single value"
        case is Node.Sequence.Type: "a list"
        default: "\(type)".hasPrefix("Array") ? "a list" : "a table of keys and values"
        }
    }
}

extension MosaicRequest {
    /// Names the scenes and the clip of a request file so that this process finds them: relative paths are
    /// looked for in the current folder, then beside the file.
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
        product = product.map { ProfileFile.isMeant($0) ? found($0) : $0 }
        models = models?.mapValues { PlannedModel.isAddress($0) ? found($0) : $0 }
        (layers, like) = (layers?.mapValues(found), like.map(found))
    }
}

extension NSError {
    /// What Foundation's JSON reader says, with the place.
    fileprivate var shownReason: String {
        userInfo[NSDebugDescriptionErrorKey] as? String ?? localizedDescription
    }
}
