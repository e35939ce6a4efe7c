import Foundation
import Synchronization
import TestSupport

/// An HTTP server on loopback whose responses a test supplies. It handles one request per connection.
final class MockServer: Sendable {
    struct Request: Sendable {
        var method: String
        /// The path, including the query.
        var target: String
        /// The header fields, with lowercase names.
        var fields: [String: String]
        var body: Data

        /// The body parsed as a JSON object.
        var json: [String: Any] {
            do { return try JSONSerialization.jsonObject(with: body) as? [String: Any] ?? [:] } catch {
                return [:]
            }
        }
    }

    struct Answer: Sendable {
        var status = 200
        var fields: [String: String] = [:]
        var body = Data()

        static func json(_ text: String) -> Answer { Answer(body: Data(text.utf8)) }
    }

    /// The base URL, `http://127.0.0.1:PORT`.
    let address: String
    private let answer: @Sendable (Request) -> Answer
    private let seen = Mutex<[Request]>([])

    init(_ answer: @escaping @Sendable (Request) -> Answer) throws {
        self.answer = answer
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var place = sockaddr_in()
        place.sin_family = sa_family_t(AF_INET)
        place.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let status = withUnsafeMutablePointer(to: &place) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, size) + listen(listener, 64) + getsockname(listener, $0, &size)
            }
        }
        address = "http://127.0.0.1:\(UInt16(bigEndian: place.sin_port))"
        guard status == 0 else { throw POSIXError(.EADDRINUSE) }
        // The thread keeps the server alive, because a request may arrive after the test has released it.
        Thread.detachNewThread {
            while true {
                let connection = accept(listener, nil, nil)
                guard connection >= 0 else { return }
                Thread.detachNewThread { self.serve(connection) }
            }
        }
    }

    var requests: [Request] { seen.withLock { $0 } }

    private func serve(_ connection: Int32) {
        defer { close(connection) }
        guard let request = Self.receive(connection) else { return }
        seen.withLock { $0.append(request) }
        let answer = answer(request)
        let fields = answer.fields.map { "\($0): \($1)\r\n" }.joined()
        let head =
            "HTTP/1.1 \(answer.status) X\r\nContent-Length: \(answer.body.count)\r\nConnection: close\r\n"
            + "\(fields)\r\n"
        let bytes = Data(head.utf8) + answer.body
        bytes.withUnsafeBytes { bytes in
            var sent = 0
            while sent < bytes.count {
                let count = Glibc.send(
                    connection, bytes.baseAddress! + sent, bytes.count - sent, Int32(MSG_NOSIGNAL))
                guard count > 0 else { return }
                sent += count
            }
        }
    }

    private static func receive(_ connection: Int32) -> Request? {
        var bytes = Data()
        var buffer = [UInt8](repeating: 0, count: 65_536)
        let end = Data("\r\n\r\n".utf8)
        while true {
            if let head = bytes.range(of: end) {
                let lines = String(decoding: bytes[..<head.lowerBound], as: UTF8.self).split(
                    separator: "\r\n")
                let words = lines[0].split(separator: " ").map(String.init)
                let fields = lines.dropFirst().compactMap { line -> (String, String)? in
                    line.firstIndex(of: ":").map { colon in
                        let value = line[line.index(after: colon)...].trimmingCharacters(in: .whitespaces)
                        return (line[..<colon].lowercased(), value)
                    }
                }
                let known = Dictionary(fields) { first, _ in first }
                let body = bytes[head.upperBound...]
                if body.count >= Int(known["content-length"] ?? "0") ?? 0 {
                    return Request(method: words[0], target: words[1], fields: known, body: Data(body))
                }
            }
            let count = read(connection, &buffer, buffer.count)
            guard count > 0 else { return nil }
            bytes.append(contentsOf: buffer[..<count])
        }
    }
}
