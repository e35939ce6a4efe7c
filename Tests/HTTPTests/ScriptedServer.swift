import Foundation
import Synchronization

/// An HTTP server on loopback that sends the responses which a test supplies, one connection at a time.
final class ScriptedServer: Sendable {
    let port: Int
    private let socket: Int32
    private let requests = Mutex<[String]>([])

    /// The requests received so far, with headers and body.
    var receivedRequests: [String] { requests.withLock { $0 } }

    /// - Parameter answer: gets a request and its index. If it returns nil, the connection stays open without
    ///   a response.
    init(_ answer: @escaping @Sendable (String, Int) -> Data?) {
        let socket = Foundation.socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
        var address = sockaddr_in()
        address.sin_family = sa_family_t(AF_INET)
        address.sin_addr.s_addr = inet_addr("127.0.0.1")
        var length = socklen_t(MemoryLayout<sockaddr_in>.size)
        let port = withUnsafeMutableBytes(of: &address) { bytes in
            let address = bytes.assumingMemoryBound(to: sockaddr.self).baseAddress!
            precondition(bind(socket, address, length) == 0 && listen(socket, 16) == 0)
            getsockname(socket, address, &length)
            return bytes.load(as: sockaddr_in.self).sin_port.bigEndian
        }
        (self.socket, self.port) = (socket, Int(port))
        Thread { [self] in
            var silent: [Int32] = []
            for number in 0... {
                let connection = accept(socket, nil, nil)
                guard connection >= 0 else { break }
                let request = Self.read(connection)
                requests.withLock { $0.append(request) }
                guard let data = answer(request, number) else {
                    silent.append(connection)
                    continue
                }
                data.withUnsafeBytes { bytes in
                    var sent = 0
                    while sent < bytes.count {
                        let count = send(
                            connection, bytes.baseAddress! + sent, bytes.count - sent,
                            Int32(MSG_NOSIGNAL))
                        guard count > 0 else { break }
                        sent += count
                    }
                }
                close(connection)
            }
            for connection in silent { close(connection) }
        }.start()
    }

    deinit { stop() }

    func stop() { shutdown(socket, Int32(SHUT_RDWR)) }

    func url(_ path: String = "/", host: String = "127.0.0.1") -> String { "http://\(host):\(port)\(path)" }

    /// Builds a response with a `Content-Length` header.
    static func response(_ status: Int, _ fields: String = "", _ body: Data = Data("hello".utf8)) -> Data {
        Data(
            "HTTP/1.1 \(status) X\r\nContent-Length: \(body.count)\r\nConnection: close\r\n\(fields)\r\n".utf8
        ) + body
    }

    private static func read(_ connection: Int32) -> String {
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 65_536)
        while true {
            let text = String(decoding: bytes, as: UTF8.self)
            if let end = text.range(of: "\r\n\r\n") {
                let length = text.firstMatch(of: /(?i)content-length: ([0-9]+)/).flatMap { Int($0.1) } ?? 0
                if text[end.upperBound...].utf8.count >= length { return text }
            }
            let count = recv(connection, &piece, piece.count, 0)
            guard count > 0 else { return text }
            bytes += piece[..<count]
        }
    }
}
