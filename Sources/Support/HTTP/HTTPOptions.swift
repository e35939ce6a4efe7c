import CCurl

/// The login, proxy and certificate settings of a request, which override those of the environment.
public struct HTTPOptions: Hashable, Sendable {
    /// The URL of a proxy. An empty string disables proxies.
    public var proxy: String?
    /// The credentials, as `USER:PASSWORD`.
    public var login, proxyLogin: String?
    /// `BASIC`, `NTLM`, `NEGOTIATE`, `DIGEST` or `ANY`.
    public var loginScheme, proxyLoginScheme: String?
    /// Whether hosts get the logins of `~/.netrc`.
    public var usesNetrc = false
    /// A file to use instead of `~/.netrc`.
    public var netrcFile: String?
    /// Whether the cookies of servers are kept in memory, and sent back to them.
    public var keepsCookies = false
    /// `NAME=VALUE; …`, and a file with further cookies.
    public var cookie, cookieFile: String?
    /// Additional trusted CA certificates.
    public var authorityFile, authorityFolder: String?
    /// Whether the server's certificate is checked.
    public var verifies = true
    /// The client certificate and its key, for mutual TLS.
    public var certificateFile, certificateType, keyFile, keyPassword: String?
    /// Whether HTTP/2 is offered.
    public var offersHTTP2 = true
    /// Whether an open connection may be used.
    public var reusesConnection = true
    /// Whether only the connection is made. The transfer then ends without a response.
    public var connectsOnly = false

    /// Creates the default options.
    public init() {}

    func apply(to handle: UnsafeMutableRawPointer) {
        for (option, text) in [
            (CURLOPT_PROXY, proxy), (CURLOPT_USERPWD, login), (CURLOPT_PROXYUSERPWD, proxyLogin),
            (CURLOPT_NETRC_FILE, netrcFile), (CURLOPT_COOKIE, cookie),
            (CURLOPT_COOKIEFILE, cookieFile ?? (keepsCookies ? "" : nil)),
            (CURLOPT_SSLCERT, certificateFile), (CURLOPT_SSLCERTTYPE, certificateType),
            (CURLOPT_SSLKEY, keyFile), (CURLOPT_KEYPASSWD, keyPassword),
        ] {
            if let text { curl_set_text(handle, option, text) }
        }
        for (option, scheme) in [(CURLOPT_HTTPAUTH, loginScheme), (CURLOPT_PROXYAUTH, proxyLoginScheme)] {
            if let scheme { curl_set_number(handle, option, curl_login_scheme(scheme)) }
        }
        if usesNetrc { curl_set_number(handle, CURLOPT_NETRC, curl_netrc_optional) }
        if !offersHTTP2 { curl_set_number(handle, CURLOPT_HTTP_VERSION, curl_http_1_1) }
        if !reusesConnection { curl_set_number(handle, CURLOPT_FRESH_CONNECT, 1) }
        if connectsOnly { curl_set_number(handle, CURLOPT_CONNECT_ONLY, 1) }
        if !verifies {
            curl_set_number(handle, CURLOPT_SSL_VERIFYPEER, 0)
            curl_set_number(handle, CURLOPT_SSL_VERIFYHOST, 0)
        }
    }
}
