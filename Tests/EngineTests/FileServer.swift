import Foundation
import Synchronization

/// An HTTP server on loopback that serves a folder, one request per connection, and can simulate faults.
final class FileServer: Sendable {
    struct Request: Sendable {
        var method: String
        /// The path, including the query.
        var target: String
        /// The first and last byte of a range request.
        var range: ClosedRange<Int>?
        /// The value of the `Authorization` header.
        var authorization: String?
        /// The sequence number of the request, starting at 1.
        var number: Int
    }

    enum ResponseMode: Sendable {
        case good
        /// Announces the full length, sends half of the body and closes the connection.
        case truncated
        /// Ignores the range and sends the whole file without a `Content-Length`.
        case chunked
        case refuse(Int)
    }

    /// The base URL, `http://127.0.0.1:PORT`.
    let address: String
    private let folder: String
    private let responseMode: @Sendable (Request) -> ResponseMode
    private let headers: @Sendable (Request) -> [String]
    private let listener: Int32
    private let seen = Mutex<[Request]>([])

    /// - Parameter headers: returns additional header lines to send with a file.
    init(
        _ folder: String, responseMode: @escaping @Sendable (Request) -> ResponseMode = { _ in .good },
        headers: @escaping @Sendable (Request) -> [String] = { _ in [] }
    ) throws {
        self.folder = folder
        self.responseMode = responseMode
        self.headers = headers
        let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        self.listener = listener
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
        Thread.detachNewThread { [weak self] in
            while true {
                let connection = accept(listener, nil, nil)
                guard connection >= 0, let self else { return }
                Thread.detachNewThread { self.serve(connection) }
            }
        }
    }

    deinit {
        shutdown(listener, Int32(SHUT_RDWR))
        close(listener)
    }

    var requests: [Request] { seen.withLock { $0 } }

    private func serve(_ connection: Int32) {
        defer { close(connection) }
        guard let request = receive(connection) else { return }
        let path = folder + request.target.prefix { $0 != "?" }
        guard let whole = FileManager.default.contents(atPath: path) else {
            return send(head("404 Not Found", length: 0), to: connection)
        }
        let isPart = request.range.map { $0.lowerBound < whole.count } ?? false
        let last = min(request.range?.upperBound ?? whole.count, whole.count - 1)
        let part = isPart ? whole[(request.range?.lowerBound ?? 0)...last] : whole
        let body = request.method == "HEAD" ? Data() : part
        let range = isPart ? ["Content-Range: bytes \(part.startIndex)-\(last)/\(whole.count)"] : []
        let more = (range + headers(request)).map { $0 + "\r\n" }.joined()
        let first = head(isPart ? "206 Partial Content" : "200 OK", length: part.count, more)
        switch responseMode(request) {
        case .good: send(first + body, to: connection)
        case .truncated: send(first + body.prefix(body.count / 2), to: connection)
        case .refuse(let code): send(head("\(code) No", length: 0), to: connection)
        case .chunked:
            let head = Data("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n".utf8)
            let size = Data("\(String(whole.count, radix: 16))\r\n".utf8)
            send(head + (body.isEmpty ? Data() : size + whole + Data("\r\n0\r\n\r\n".utf8)), to: connection)
        }
    }

    private func head(_ status: String, length: Int, _ more: String = "") -> Data {
        let lines = ["HTTP/1.1 \(status)", "Content-Length: \(length)", "Accept-Ranges: bytes"]
        return Data((lines.joined(separator: "\r\n") + "\r\n\(more)Connection: close\r\n\r\n").utf8)
    }

    private func receive(_ connection: Int32) -> Request? {
        var text = ""
        var buffer = [UInt8](repeating: 0, count: 4096)
        while !text.contains("\r\n\r\n") {
            let count = read(connection, &buffer, buffer.count)
            guard count > 0 else { return nil }
            text += String(decoding: buffer[..<count], as: UTF8.self)
        }
        let words = text.split(separator: " ", maxSplits: 2).map(String.init)
        let range = text.firstMatch(of: /[Rr]ange: bytes=([0-9]+)-([0-9]+)/).flatMap { match in
            Int(match.1).flatMap { first in Int(match.2).map { first...max(first, $0) } }
        }
        let authorization = text.firstMatch(of: /[Aa]uthorization: ([^\r\n]*)/).map { String($0.1) }
        return seen.withLock { seen in
            seen.append(
                Request(
                    method: words[0], target: words[1], range: range, authorization: authorization,
                    number: seen.count + 1))
            return seen.last
        }
    }

    private func send(_ bytes: Data, to connection: Int32) {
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
}
