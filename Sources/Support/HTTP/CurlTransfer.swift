import CCurl
import Foundation
import Synchronization

/// One HTTP request in flight. libcurl delivers the response on the thread of `CurlLoop`, and a Swift task or
/// a blocked thread reads it.
final class CurlTransfer: Sendable {
    /// The transfer pauses when this many bytes wait for the reader.
    private static let maxBufferedBytes = 4 << 20

    private struct State {
        var status = ""
        var fields: [(name: String, value: String)] = []
        var head: HTTPHead?
        var pieces: [Data] = []
        var bufferedBytes = 0
        /// The body for a thread that waits for all of it.
        var body = Data()
        /// Takes the place of `body` while a large body arrives.
        var buffer: BodyBuffer?
        var isTruncated = false
        var isPaused = false
        /// The connection was refused because the IP address is not public.
        var isPrivate = false
        /// The outcome once the transfer has ended. The inner error is nil on success.
        var end: (any Error)??
        var headReader: CheckedContinuation<HTTPHead, any Error>?
        var pieceReader: CheckedContinuation<Data?, any Error>?
    }

    private let pointers:
        CurlPointer<(handle: UnsafeMutableRawPointer, headerList: UnsafeMutablePointer<curl_slist>?)>
    /// The libcurl easy handle, which is freed when the transfer ends.
    var handle: UnsafeMutableRawPointer { pointers.raw.handle }
    private var headerList: UnsafeMutablePointer<curl_slist>? { pointers.raw.headerList }
    private let state = Mutex(State())
    let deadline: ContinuousClock.Instant
    let keepsCookies: Bool
    let origin: HTTPOrigin
    let began = ContinuousClock.now
    private let wholeLimit: Int?
    private let ended = DispatchSemaphore(value: 0)

    /// - Parameters:
    ///   - unpacks: whether to accept a compressed response and decompress it.
    ///   - wholeLimit: the most bytes that `wait` returns, or nil if the body is streamed.
    /// - Throws: `HTTPError` for an invalid URL.
    init(_ request: HTTPRequest, unpacks: Bool, wholeLimit: Int? = nil) throws(HTTPError) {
        guard let origin = HTTPOrigin(request.url) else {
            throw HTTPError(.badAddress, "this is not an HTTP URL")
        }
        guard !request.isForPublicServers || PublicAddress.mayBePublic(origin.host) else {
            throw Self.privateAddress
        }
        self.origin = origin
        let options = request.options
        let authorities =
            origin.isEncrypted && options.verifies
            ? try TrustedCertificates.bundle(file: options.authorityFile, folder: options.authorityFolder)
            : nil
        keepsCookies = options.keepsCookies
        self.wholeLimit = wholeLimit
        guard let handle = curl_easy_init() else { preconditionFailure("libcurl is out of memory") }
        deadline = .now + .seconds(request.timeouts.answer)
        var fields = request.fields
        if fields["User-Agent"] == nil { fields["User-Agent"] = "arbutus" }
        fields["Expect"] = ""  // a large body is sent at once
        var headerList: UnsafeMutablePointer<curl_slist>?
        for (name, value) in fields.sorted(by: { $0.key < $1.key }) {
            // A line break would allow header injection.
            let line = "\(name): \(value)".filter { !$0.isNewline }
            headerList = curl_slist_append(headerList, value.isEmpty ? "\(name):" : line)
        }
        pointers = CurlPointer(raw: (handle, headerList))
        prepare(request, unpacks)
        if let authorities {
            curl_set_text(handle, CURLOPT_CAINFO, authorities)
            curl_set_text(handle, CURLOPT_CAPATH, nil)
        }
    }

    private func prepare(_ request: HTTPRequest, _ unpacks: Bool) {
        curl_set_http_only(handle)
        curl_set_text(handle, CURLOPT_URL, request.url)
        curl_set_pointer(handle, CURLOPT_HTTPHEADER, headerList)
        if let body = request.body {
            curl_set_size(handle, CURLOPT_POSTFIELDSIZE_LARGE, Int64(body.count))
            body.withUnsafeBytes {
                _ = curl_set_pointer(
                    handle, CURLOPT_COPYPOSTFIELDS, UnsafeMutableRawPointer(mutating: $0.baseAddress))
            }
        }
        switch request.method {
        case "GET" where request.body == nil: break
        case "HEAD": curl_set_number(handle, CURLOPT_NOBODY, 1)
        default: curl_set_text(handle, CURLOPT_CUSTOMREQUEST, request.method)
        }
        let timeouts = request.timeouts
        curl_set_number(handle, CURLOPT_NOSIGNAL, 1)
        curl_set_number(handle, CURLOPT_CONNECTTIMEOUT_MS, Int(timeouts.connect * 1000))
        curl_set_number(handle, CURLOPT_LOW_SPEED_LIMIT, timeouts.minSpeed)
        curl_set_number(
            handle, CURLOPT_LOW_SPEED_TIME, Int(max(timeouts.silence, timeouts.answer).rounded(.up)))
        curl_set_number(handle, CURLOPT_BUFFERSIZE, 256 << 10)
        curl_set_number(handle, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1)
        if unpacks { curl_set_text(handle, CURLOPT_ACCEPT_ENCODING, "") }
        if !request.usesProxy { curl_set_text(handle, CURLOPT_PROXY, "") }
        request.options.apply(to: handle)
        let context = Unmanaged.passUnretained(self).toOpaque()
        if request.isForPublicServers {
            restrictToPublicAddresses(request, ProcessInfo.processInfo.environment, context)
        }
        curl_set_pointer(handle, CURLOPT_HEADERDATA, context)
        curl_set_pointer(handle, CURLOPT_WRITEDATA, context)
        curl_set_receiver(handle, CURLOPT_HEADERFUNCTION) { bytes, size, count, context in
            guard let bytes, let context else { return 0 }
            let line = String(
                decoding: UnsafeRawBufferPointer(start: bytes, count: size * count), as: UTF8.self)
            Unmanaged<CurlTransfer>.fromOpaque(context).takeUnretainedValue().receiveHeader(line: line)
            return size * count
        }
        curl_set_receiver(handle, CURLOPT_WRITEFUNCTION) { bytes, size, count, context in
            guard let bytes, let context else { return 0 }
            let transfer = Unmanaged<CurlTransfer>.fromOpaque(context).takeUnretainedValue()
            if let limit = transfer.wholeLimit {
                return transfer.collect(
                    UnsafeRawBufferPointer(start: bytes, count: size * count), upTo: limit)
            }
            return transfer.stream(UnsafeRawBufferPointer(start: bytes, count: size * count))
                ? size * count : Int(CURL_WRITEFUNC_PAUSE)
        }
    }

    /// Checks that each resolved IP address is public. If a proxy is set, all requests go through it instead,
    /// because it resolves names itself.
    private func restrictToPublicAddresses(
        _ request: HTTPRequest, _ environment: [String: String], _ context: UnsafeMutableRawPointer
    ) {
        let isEncrypted = request.url.lowercased().hasPrefix("https:")
        let schemeProxies = isEncrypted ? ["https_proxy", "HTTPS_PROXY"] : ["http_proxy"]
        let proxies = schemeProxies + ["all_proxy", "ALL_PROXY"]
        if request.usesProxy, proxies.contains(where: { environment[$0]?.isEmpty == false }) {
            curl_set_text(handle, CURLOPT_NOPROXY, "")
            return
        }
        // A reused connection would skip the check.
        curl_set_number(handle, CURLOPT_FRESH_CONNECT, 1)
        curl_set_pointer(handle, CURLOPT_OPENSOCKETDATA, context)
        curl_set_opener(handle) { context, _, address in
            guard let context, let address else { return -1 }
            let start =
                UnsafeMutableRawPointer(address)
                + (MemoryLayout<curl_sockaddr>.offset(of: \curl_sockaddr.addr) ?? 0)
            let bytes = UnsafeRawBufferPointer(start: start, count: Int(address.pointee.addrlen))
            guard PublicAddress.isPublic(socketAddress: bytes) else {
                let transfer = Unmanaged<CurlTransfer>.fromOpaque(context).takeUnretainedValue()
                transfer.state.withLock { $0.isPrivate = true }
                return -1
            }
            let kind = address.pointee.socktype | Int32(SOCK_CLOEXEC.rawValue)
            return socket(address.pointee.family, kind, address.pointee.protocol)
        }
    }

    private static var privateAddress: HTTPError {
        HTTPError(.badAddress, "its address is not a public IP address")
    }

    // MARK: Called on the thread of curl's event loop

    /// Parses a header line. Interim responses may precede the final one.
    private func receiveHeader(line: String) {
        let line = Self.trimmed(line[...].utf8)
        if line.hasPrefix("HTTP/") {
            return state.withLock {
                $0.status = line
                $0.fields = []
            }
        }
        guard line.isEmpty else {
            guard let colon = line.utf8.firstIndex(of: UInt8(ascii: ":")) else { return }
            let value = Self.trimmed(line.utf8[colon...].dropFirst())
            return state.withLock { $0.fields.append((line[..<colon].lowercased(), value)) }
        }
        let status = Int(curl_status(handle))
        let url = curl_last_address(handle).map { String(cString: $0) } ?? ""
        let reader = state.withLock { state -> CheckedContinuation<HTTPHead, any Error>? in
            // An authentication that libcurl negotiates produces a second set of response headers.
            guard status >= 200, status != 407, state.head == nil || wholeLimit != nil else { return nil }
            state.head = HTTPHead(status: status, url: url, fields: state.fields)
            defer { state.headReader = nil }
            return state.headReader
        }
        if let reader, let head = state.withLock({ $0.head }) { reader.resume(returning: head) }
    }

    private static func trimmed(_ bytes: Substring.UTF8View) -> String {
        var rest = bytes.drop { $0 <= 32 }
        while let last = rest.last, last <= 32 { rest.removeLast() }
        return String(decoding: rest, as: UTF8.self)
    }

    /// Passes bytes of the body to the reader.
    ///
    /// - Returns: false if the buffer is full; libcurl then delivers the same bytes again later.
    private func stream(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let piece = Data(bytes)
        let (isTaken, reader) = state.withLock {
            state -> (Bool, CheckedContinuation<Data?, any Error>?) in
            if let reader = state.pieceReader {
                state.pieceReader = nil
                return (true, reader)
            }
            guard state.bufferedBytes < Self.maxBufferedBytes else {
                state.isPaused = true
                return (false, nil)
            }
            state.pieces.append(piece)
            state.bufferedBytes += piece.count
            return (true, nil)
        }
        reader?.resume(returning: piece)
        return isTaken
    }

    /// Buffers body bytes and returns how many it accepted. libcurl aborts the transfer unless that is all.
    private func collect(_ bytes: UnsafeRawBufferPointer, upTo limit: Int) -> Int {
        state.withLock { state in
            if state.body.isEmpty, state.buffer == nil,
                let length = state.head?.field("content-length").flatMap({ Int($0) })
            {
                if length <= limit, BodyBuffer.sizes.contains(length) {
                    state.buffer = .take(for: length)
                } else {
                    state.body.reserveCapacity(max(0, min(limit, length)))
                }
            }
            if state.buffer?.append(bytes, upTo: limit) == true { return bytes.count }
            // A compressed body is longer than its header says.
            if let buffer = state.buffer.take() { state.body.append(buffer.finish()) }
            let taken = UnsafeRawBufferPointer(rebasing: bytes.prefix(limit - state.body.count))
            state.body.append(taken.assumingMemoryBound(to: UInt8.self))
            state.isTruncated = taken.count < bytes.count
            return taken.count
        }
    }

    /// Returns whether the response headers are overdue.
    func isLate(_ now: ContinuousClock.Instant) -> Bool {
        now > deadline && state.withLock { $0.head == nil }
    }

    /// Ends the transfer and wakes its reader. The loop calls this once, after libcurl has released the
    /// handle.
    func finish(_ error: (any Error)?) {
        let proxy = curl_status(handle) == 407 ? 407 : curl_proxy_status(handle)
        let error = proxy >= 400 ? HTTPError.proxy(status: proxy) : error
        defer { ended.signal() }
        curl_easy_cleanup(handle)
        curl_slist_free_all(headerList)
        let (headReader, pieceReader) = state.withLock { state in
            state.end = .some(error)
            defer {
                state.headReader = nil
                state.pieceReader = nil
            }
            return (state.headReader, state.pieceReader)
        }
        headReader?.resume(throwing: error ?? HTTPError(.broken, "the response has no headers"))
        if let error { pieceReader?.resume(throwing: error) } else { pieceReader?.resume(returning: nil) }
    }

    func error(_ code: CURLcode) -> HTTPError {
        switch code {
        case CURLE_COULDNT_CONNECT where state.withLock { $0.isPrivate }: Self.privateAddress
        case CURLE_URL_MALFORMAT, CURLE_UNSUPPORTED_PROTOCOL:
            HTTPError(.badAddress, "this is not an HTTP URL")
        case CURLE_COULDNT_RESOLVE_HOST: HTTPError(.unknownName, "the host name cannot be resolved")
        case CURLE_COULDNT_RESOLVE_PROXY:
            HTTPError(.unknownName, "the host name of the proxy (https_proxy) cannot be resolved")
        case CURLE_COULDNT_CONNECT where curl_system_error(handle) == ECONNREFUSED:
            HTTPError(.unreachable, "nothing listens at this address")
        case CURLE_COULDNT_CONNECT: HTTPError(.unreachable, "there is no route to it")
        case CURLE_OPERATION_TIMEDOUT:
            HTTPError(
                .timedOut,
                state.withLock { $0.head } == nil ? "the connection timed out" : "the response timed out")
        case CURLE_GOT_NOTHING, CURLE_PARTIAL_FILE, CURLE_RECV_ERROR, CURLE_SEND_ERROR, CURLE_HTTP2_STREAM,
            CURLE_HTTP2:
            HTTPError(.broken, "it closed the connection")
        case CURLE_SSL_CONNECT_ERROR:
            HTTPError(.unencrypted, "no encrypted connection could be established")
        case CURLE_SSL_CACERT_BADFILE: .noTrust
        case CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_ISSUER_ERROR:
            .certificate(curl_certificate_flaw(handle))
        default: HTTPError(.other, String(cString: curl_easy_strerror(code)))
        }
    }

    // MARK: The reader's side

    var hasEnded: Bool { state.withLock { $0.end != nil } }

    /// Blocks the thread until the transfer is over.
    func wait() -> Result<BufferedResponse, HTTPError> {
        ended.wait()
        return state.withLock { state in
            if !state.isTruncated, let error = (state.end ?? nil) as? HTTPError { return .failure(error) }
            guard let head = state.head else {
                return .failure(HTTPError(.broken, "the response has no headers"))
            }
            return .success(
                BufferedResponse(
                    head: head, body: state.buffer.take()?.finish() ?? state.body,
                    isTruncated: state.isTruncated)
            )
        }
    }

    func head() async throws -> HTTPHead {
        try await withCheckedThrowingContinuation { reader in
            let known = state.withLock { state -> Result<HTTPHead, any Error>? in
                if let head = state.head { return .success(head) }
                if let end = state.end {
                    return .failure(end ?? HTTPError(.broken, "the response has no headers"))
                }
                state.headReader = reader
                return nil
            }
            if let known { reader.resume(with: known) }
        }
    }

    /// Whether the buffer is full, so that the transfer waits for its reader.
    var isPaused: Bool { state.withLock { $0.isPaused } }

    /// The next bytes; nil after the last.
    func piece() async throws -> Data? {
        try await withCheckedThrowingContinuation { reader in
            let (known, resumes) = state.withLock { state -> (Result<Data?, any Error>?, Bool) in
                if !state.pieces.isEmpty {
                    let piece = state.pieces.removeFirst()
                    state.bufferedBytes -= piece.count
                    guard state.isPaused, state.bufferedBytes < Self.maxBufferedBytes / 2 else {
                        return (.success(piece), false)
                    }
                    state.isPaused = false
                    return (.success(piece), true)
                }
                if let end = state.end {
                    return (end.map { .failure($0) } ?? .success(nil), false)
                }
                state.pieceReader = reader
                return (nil, false)
            }
            if resumes { CurlLoop.shared.resume(self) }
            if let known { reader.resume(with: known) }
        }
    }
}
