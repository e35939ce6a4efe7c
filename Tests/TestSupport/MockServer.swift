public import Foundation
import Synchronization

/// An HTTP server on loopback whose answers a test supplies. Each connection has its own thread and carries
/// one request, so an answer may block without delaying others.
///
/// The server runs until the process ends. Late requests therefore find it, and no later server gets its
/// port, under which GDAL and the HTTP client keep what they have learned.
public final class MockServer: Sendable {
    /// A request that has arrived completely.
    public struct Request: Sendable {
        /// The position in the order of arrival, starting at 1.
        public fileprivate(set) var number = 0
        public let method: String
        /// The path, including the query.
        public let target: String
        /// The header fields, with lowercase names.
        public let fields: [String: String]
        public let body: Data

        /// The body parsed as a JSON object, or nothing if it is not one.
        public var json: [String: Any] {
            (try? JSONSerialization.jsonObject(with: body)) as? [String: Any] ?? [:]
        }

        /// The first and last byte of a range request.
        public var range: ClosedRange<Int>? {
            let parts = fields["range"]?.split { "=-,".contains($0) } ?? []
            guard parts.count >= 3, parts[0] == "bytes", let first = Int(parts[1]), let last = Int(parts[2])
            else { return nil }
            return first...max(first, last)
        }
    }

    /// How an answer is sent.
    public enum Delivery: Sendable {
        case whole
        /// Announces the full length, sends half of the body and closes the connection.
        case truncated
        /// Sends the body without a `Content-Length`.
        case chunked
        /// Sends nothing, and keeps the connection open until the client closes it.
        case never
    }

    /// The response to a request. The body is left out for the method HEAD.
    public struct Answer: Sendable {
        let status: Int
        let fields: [String: String]
        let body: Data
        let delivery: Delivery

        /// - Parameter fields: the header fields, which are sent in the order of their names.
        public init(
            status: Int = 200, fields: [String: String] = [:], body: Data = Data(),
            delivery: Delivery = .whole
        ) {
            self.status = status
            self.fields = fields
            self.body = body
            self.delivery = delivery
        }

        /// Returns an answer with this text as its body.
        public static func json(_ text: String, status: Int = 200) -> Answer {
            Answer(status: status, body: Data(text.utf8))
        }

        fileprivate func bytes(hasBody: Bool) -> Data {
            let length = delivery == .chunked ? "Transfer-Encoding: chunked" : "Content-Length: \(body.count)"
            let lines =
                ["HTTP/1.1 \(status) X", length, "Connection: close"]
                + fields.sorted { $0.key < $1.key }.map { "\($0.key): \($0.value)" }
            let head = Data((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8)
            switch delivery {
            case .never: return Data()
            case _ where !hasBody: return head
            case .whole: return head + body
            case .truncated: return head + body.prefix(body.count / 2)
            case .chunked:
                let size = Data("\(String(body.count, radix: 16))\r\n".utf8)
                return head + size + body + Data("\r\n0\r\n\r\n".utf8)
            }
        }
    }

    /// The base URL, `http://127.0.0.1:PORT`.
    public let address: String
    private let answer: @Sendable (Request) -> Answer
    private let received = Mutex<[Request]>([])

    /// Starts to listen on a free port.
    public init(_ answer: @escaping @Sendable (Request) -> Answer) throws {
        self.answer = answer
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        var local = sockaddr_in()
        local.sin_family = sa_family_t(AF_INET)
        local.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        let isListening = withUnsafeMutablePointer(to: &local) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                bind(listener, $0, size) == 0 && listen(listener, 64) == 0
                    && getsockname(listener, $0, &size) == 0
            }
        }
        address = "http://127.0.0.1:\(UInt16(bigEndian: local.sin_port))"
        guard isListening else { throw POSIXError(.EADDRINUSE) }
        Thread.detachNewThread {
            while true {
                let connection = accept(listener, nil, nil)
                guard connection >= 0 else { return }
                Thread.detachNewThread { self.serve(connection) }
            }
        }
    }

    /// The requests received so far.
    public var requests: [Request] { received.withLock { $0 } }

    private func serve(_ connection: Int32) {
        defer { close(connection) }
        guard var request = Self.receive(connection) else { return }
        received.withLock { requests in
            request.number = requests.count + 1
            requests.append(request)
        }
        let answer = answer(request)
        answer.bytes(hasBody: request.method != "HEAD").withUnsafeBytes { bytes in
            var sent = 0
            while sent < bytes.count {
                let count = send(
                    connection, bytes.baseAddress! + sent, bytes.count - sent, Int32(MSG_NOSIGNAL))
                guard count > 0 else { return }
                sent += count
            }
        }
        var byte: UInt8 = 0
        while answer.delivery == .never, read(connection, &byte, 1) > 0 {}
    }

    private static func receive(_ connection: Int32) -> Request? {
        var bytes = Data()
        var buffer = [UInt8](repeating: 0, count: 65_536)
        while true {
            if let request = parse(bytes) { return request }
            let count = read(connection, &buffer, buffer.count)
            guard count > 0 else { return nil }
            bytes.append(contentsOf: buffer[..<count])
        }
    }

    /// Returns nil while the request is incomplete.
    private static func parse(_ bytes: Data) -> Request? {
        guard let gap = bytes.range(of: Data("\r\n\r\n".utf8)) else { return nil }
        let lines = String(decoding: bytes[..<gap.lowerBound], as: UTF8.self).split(separator: "\r\n")
        let words = lines[0].split(separator: " ").map(String.init)
        var fields: [String: String] = [:]
        for line in lines.dropFirst() {
            guard let colon = line.firstIndex(of: ":") else { continue }
            let value = line[line.index(after: colon)...].trimmingCharacters(in: .whitespaces)
            fields[line[..<colon].lowercased()] = value
        }
        let body = Data(bytes[gap.upperBound...])
        guard body.count >= fields["content-length"].flatMap({ Int($0) }) ?? 0 else { return nil }
        return Request(method: words[0], target: words[1], fields: fields, body: body)
    }
}
