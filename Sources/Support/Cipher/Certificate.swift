import COpenSSL

/// An X.509 certificate for TLS with its private key (P-256), both in PEM format.
public struct Certificate: Sendable {
    public let text, key: String

    public init(text: String, key: String) {
        self.text = text
        self.key = key
    }

    /// Returns whether the certificate is valid for a host name or an IP address.
    public func covers(_ host: String) -> Bool {
        guard let certificate = Self.read(text, { PEM_read_bio_X509($0, nil, nil, nil) }) else {
            return false
        }
        defer { X509_free(certificate) }
        return X509_check_ip_asc(certificate, host.filter { !"[]".contains($0) }, 0) == 1
            || X509_check_host(certificate, host, 0, 0, nil) == 1
    }

    /// The whole days until the certificate expires, which are negative afterwards.
    public var daysLeft: Int? {
        guard let certificate = Self.read(text, { PEM_read_bio_X509($0, nil, nil, nil) }) else { return nil }
        defer { X509_free(certificate) }
        var (days, seconds): (Int32, Int32) = (0, 0)
        return ASN1_TIME_diff(&days, &seconds, nil, X509_get0_notAfter(certificate)) == 1 ? Int(days) : nil
    }

    /// Apple's systems accept a server's certificate for at most 825 days.
    public static let serverDays = 824

    /// Creates a certificate authority that is valid for ten years. Returns nil if OpenSSL fails.
    public static func authority() -> Certificate? {
        let extensions = [
            (NID_basic_constraints, "critical,CA:TRUE,pathlen:0"), (NID_key_usage, "critical,keyCertSign"),
        ]
        return make("Arbutus authority \(UInt32.random(in: 0 ... .max))", days: 3653, extensions, by: nil)
    }

    /// Returns a server's certificate, or nil if this is not an authority with its key. It expires no later
    /// than the authority, so that a warning about its expiry covers both.
    ///
    /// - Parameter hosts: names and addresses without commas.
    public func signing(hosts: [String]) -> Certificate? {
        let names = hosts.map {
            ($0.contains(":") || $0.allSatisfy { $0.isNumber || $0 == "." } ? "IP:" : "DNS:") + $0
        }
        let extensions = [
            (NID_basic_constraints, "critical,CA:FALSE"), (NID_key_usage, "critical,digitalSignature"),
            (NID_ext_key_usage, "serverAuth"), (NID_subject_alt_name, names.joined(separator: ",")),
        ]
        return Self.make(
            String(hosts[0].prefix(64)), days: min(Self.serverDays, daysLeft ?? 0), extensions, by: self)
    }

    private static func make(
        _ name: String, days: Int, _ extensions: [(Int32, String)], by authority: Certificate?
    )
        -> Certificate?
    {
        let subject = X509_new()
        let key = openssl_new_p256_key()
        let issuer = read(authority?.text) { PEM_read_bio_X509($0, nil, nil, nil) }
        let issuerKey = read(authority?.key) { PEM_read_bio_PrivateKey($0, nil, nil, nil) }
        defer {
            for certificate in [subject, issuer] { X509_free(certificate) }
            for one in [key, issuerKey] { EVP_PKEY_free(one) }
        }
        guard subject != nil, key != nil,
            authority == nil
                || issuer != nil && issuerKey != nil && X509_check_private_key(issuer, issuerKey) == 1,
            X509_set_version(subject, 2) == 1, X509_set_pubkey(subject, key) == 1,
            ASN1_INTEGER_set_uint64(X509_get_serialNumber(subject), .random(in: 1 ... .max)) == 1,
            X509_gmtime_adj(X509_getm_notBefore(subject), -3600) != nil,
            X509_gmtime_adj(X509_getm_notAfter(subject), days * 86_400) != nil,
            X509_NAME_add_entry_by_txt(X509_get_subject_name(subject), "CN", MBSTRING_FLAG, name, -1, -1, 0)
                == 1,
            X509_set_issuer_name(subject, X509_get_subject_name(issuer ?? subject)) == 1
        else { return nil }
        var context = X509V3_CTX()
        X509V3_set_ctx(&context, issuer ?? subject, subject, nil, nil, 0)
        for (kind, value) in extensions + [
            (NID_subject_key_identifier, "hash"), (NID_authority_key_identifier, "keyid:always"),
        ] {
            let added = X509V3_EXT_nconf_nid(nil, &context, kind, value)
            defer { X509_EXTENSION_free(added) }
            guard added != nil, X509_add_ext(subject, added, -1) == 1 else { return nil }
        }
        guard X509_sign(subject, issuerKey ?? key, EVP_sha256()) > 0,
            let text = written({ PEM_write_bio_X509($0, subject) }),
            let secret = written({ PEM_write_bio_PrivateKey($0, key, nil, nil, 0, nil, nil) })
        else { return nil }
        return Certificate(text: text, key: secret)
    }

    static func read(_ text: String?, _ body: (OpaquePointer?) -> OpaquePointer?) -> OpaquePointer? {
        text?.withCString { start in
            let stream = BIO_new_mem_buf(start, -1)
            defer { BIO_free(stream) }
            return body(stream)
        }
    }

    private static func written(_ body: (OpaquePointer?) -> Int32) -> String? {
        let stream = BIO_new(BIO_s_mem())
        defer { BIO_free(stream) }
        guard body(stream) == 1 else { return nil }
        let count = BIO_ctrl_pending(stream)
        return String(unsafeUninitializedCapacity: count) {
            Int(max(0, BIO_read(stream, $0.baseAddress, Int32(count))))
        }
    }
}
