import COpenSSL

/// The certificates and the private key with which a server accepts connections of TLS 1.2 and later.
///
/// OpenSSL allows all threads to use a context that no longer changes.
public final class TLSContext: @unchecked Sendable {
    /// The reason why a certificate and a key cannot be used.
    public enum Failure: Error, Equatable {
        case noCertificate, noKey, foreignKey
        /// The system's policy forbids a certificate, for example for its short key. This is OpenSSL's
        /// reason.
        case refused(String)
    }

    /// When each certificate of the chain begins and ends to be valid, in seconds since 1970.
    public private(set) var periods: [(start: Int, expiry: Int)] = []
    let handle = SSL_CTX_new(TLS_server_method())

    /// - Parameters:
    ///   - chain: the server's certificate and then those that have signed it, in PEM format.
    ///   - key: the private key in PEM format, without a passphrase.
    public init(chain: String, key: String) throws(Failure) {
        ERR_clear_error()
        defer { ERR_clear_error() }
        guard handle != nil else { throw Self.refusal() }
        openssl_set_up_server(handle)
        let stream = BIO_new(BIO_s_mem())
        defer { BIO_free(stream) }
        BIO_puts(stream, chain + "\n")
        while let certificate = PEM_read_bio_X509(stream, nil, nil, nil) {
            defer { X509_free(certificate) }
            let result =
                periods.isEmpty
                ? SSL_CTX_use_certificate(handle, certificate) : openssl_add_to_chain(handle, certificate)
            guard result == 1 else { throw Self.refusal() }
            let period = (X509_get0_notBefore(certificate), X509_get0_notAfter(certificate))
            periods.append((openssl_unix_time(period.0), openssl_unix_time(period.1)))
        }
        // Any other error means that a certificate is damaged, or that the file is only partly written.
        guard !periods.isEmpty, ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE else {
            throw .noCertificate
        }
        // Without this callback, OpenSSL would ask for a passphrase in the terminal.
        let secret = Certificate.read(key + "\n") {
            PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil)
        }
        guard let secret else { throw .noKey }
        defer { EVP_PKEY_free(secret) }
        guard X509_check_private_key(SSL_CTX_get0_certificate(handle), secret) == 1 else { throw .foreignKey }
        guard SSL_CTX_use_PrivateKey(handle, secret) == 1 else { throw Self.refusal() }
    }

    deinit { SSL_CTX_free(handle) }

    private static func refusal() -> Failure {
        .refused(
            ERR_reason_error_string(ERR_peek_last_error()).map { String(cString: $0) } ?? "unknown error")
    }
}
