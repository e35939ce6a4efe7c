import Foundation
import TestSupport

extension MockServer {
    /// How a server responds to the request for a file that exists.
    enum ResponseMode: Sendable {
        case good
        /// Announces the full length, sends half of the body and closes the connection.
        case truncated
        /// Ignores the range and sends the whole file without a `Content-Length`.
        case chunked
        case refuse(Int)
    }

    /// Serves the files of a folder and their byte ranges.
    ///
    /// - Parameter headers: returns additional header fields to send with a file.
    convenience init(
        serving folder: String, responseMode: @escaping @Sendable (Request) -> ResponseMode = { _ in .good },
        headers: @escaping @Sendable (Request) -> [String: String] = { _ in [:] }
    ) throws {
        try self.init({ request in
            var fields = ["Accept-Ranges": "bytes"]
            guard
                let file = FileManager.default.contents(atPath: folder + request.target.prefix { $0 != "?" })
            else { return Answer(status: 404, fields: fields) }
            let extraFields = headers(request)
            let delivery: Delivery
            switch responseMode(request) {
            case .refuse(let status): return Answer(status: status, fields: fields)
            case .chunked: return Answer(body: file, delivery: .chunked)
            case .good: delivery = .whole
            case .truncated: delivery = .truncated
            }
            fields.merge(extraFields) { $1 }
            guard let range = request.range, range.lowerBound < file.count else {
                return Answer(fields: fields, body: file, delivery: delivery)
            }
            let last = min(range.upperBound, file.count - 1)
            fields["Content-Range"] = "bytes \(range.lowerBound)-\(last)/\(file.count)"
            return Answer(
                status: 206, fields: fields, body: file[range.lowerBound...last], delivery: delivery)
        })
    }
}
