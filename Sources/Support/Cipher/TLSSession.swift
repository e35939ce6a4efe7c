import COpenSSL

/// The server's side of one TLS connection. It has no socket: its owner passes it the bytes that arrive, and
/// sends those that it returns.
public final class TLSSession {
    /// Whether more plaintext can arrive.
    public enum State { case open, endedByClient, failed }

    /// The most plaintext that one record of TLS holds.
    private static let recordSize = 16 << 10

    public private(set) var state = State.open
    private let handle: OpaquePointer

    /// Returns nil if OpenSSL has no memory.
    public init?(_ context: TLSContext) {
        guard let handle = SSL_new(context.handle) else { return nil }
        self.handle = handle
        SSL_set_bio(handle, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()))
        guard SSL_get_rbio(handle) != nil, SSL_get_wbio(handle) != nil else { return nil }
        SSL_set_accept_state(handle)
    }

    deinit { SSL_free(handle) }

    /// Takes bytes from the client, and passes the plaintext of each complete record to `body`.
    public func decrypt(_ bytes: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Void) {
        guard state == .open, !bytes.isEmpty else { return }
        var count = 0
        if BIO_write_ex(SSL_get_rbio(handle), bytes.baseAddress, bytes.count, &count) != 1 { state = .failed }
        withUnsafeTemporaryAllocation(byteCount: Self.recordSize, alignment: 1) { buffer in
            while state == .open, call({ SSL_read_ex(handle, buffer.baseAddress, buffer.count, &count) }) {
                body(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
            }
        }
    }

    /// Passes the records for a plaintext to `body`. Returns false if the connection cannot carry it.
    public func encrypt(_ bytes: UnsafeRawBufferPointer, _ body: (UnsafeRawBufferPointer) -> Void) -> Bool {
        for start in stride(from: 0, to: bytes.count, by: Self.recordSize) {
            let part = UnsafeRawBufferPointer(rebasing: bytes[start...].prefix(Self.recordSize))
            guard state != .failed, call({ SSL_write(handle, part.baseAddress, Int32(part.count)) }) else {
                return false
            }
            takeOutput(body)
        }
        return true
    }

    /// Adds the record to the output that tells the client that nothing more follows.
    public func endOutput() {
        let hasEnded = SSL_get_shutdown(handle) & SSL_SENT_SHUTDOWN != 0
        if state != .failed, !hasEnded, SSL_is_init_finished(handle) == 1 { SSL_shutdown(handle) }
        ERR_clear_error()
    }

    /// Passes the bytes that wait for the client to `body`, such as those of the handshake or of an alert.
    public func takeOutput(_ body: (UnsafeRawBufferPointer) -> Void) {
        var start: UnsafeMutablePointer<CChar>?
        let count = BIO_ctrl(SSL_get_wbio(handle), BIO_CTRL_INFO, 0, &start)
        if count > 0 { body(UnsafeRawBufferPointer(start: start, count: count)) }
        BIO_ctrl(SSL_get_wbio(handle), BIO_CTRL_RESET, 0, nil)
    }

    /// Returns whether a read or write has succeeded. The thread's list of errors is empty before and after
    /// it, because OpenSSL would take the errors of one connection for those of the next.
    private func call(_ operation: () -> Int32) -> Bool {
        ERR_clear_error()
        defer { ERR_clear_error() }
        switch SSL_get_error(handle, operation()) {
        case SSL_ERROR_NONE: return true
        case SSL_ERROR_WANT_READ: break
        case SSL_ERROR_ZERO_RETURN: state = .endedByClient
        default: state = .failed
        }
        return false
    }
}
