import Basics
import CGDAL
import Foundation
import HTTP

/// Applies GDAL's HTTP configuration options, such as `GDAL_HTTP_PROXY`, to the requests of our own client.
struct HTTPVariables {
    let path: String
    /// The node's credentials for the server of one request.
    private var nodeCredentials: [String: String] = [:]

    private let isBucket: Bool

    init(path: String, isBucket: Bool = false) {
        self.path = path
        self.isBucket = isBucket
    }

    private subscript(name: String) -> String? {
        let value = VSIGetPathSpecificOption(path, name, nil).map { String(cString: $0) }
        // A path-specific option overrides the node's value, unless the node has turned netrc off.
        return name == "GDAL_HTTP_NETRC" ? nodeCredentials[name] ?? value : value ?? nodeCredentials[name]
    }

    private func number(_ name: String) -> Double? {
        self[name].flatMap(Double.init).flatMap { (0...1e6).contains($0) ? $0 : nil }
    }

    private func isOn(_ name: String) -> Bool? { self[name].map { CPLTestBoolean($0) != 0 } }

    /// Limits the attempts of this thread's requests.
    @TaskLocal static var maxAttempts = Int.max

    /// GDAL's retry variables apply if the user has set them, and has not set `RetryPolicy.variable`.
    var retryPolicy: RetryPolicy {
        func userSetting(_ name: String) -> Double? {
            getenv(name) == nil || getenv(RetryPolicy.variable) != nil ? nil : number(name)
        }
        var policy = RetryPolicy()
        policy.maxAttempts = min(
            Self.maxAttempts, userSetting("GDAL_HTTP_MAX_RETRY").map { 3 * (Int($0) + 1) } ?? .max)
        policy.firstPause = max(0.01, userSetting("GDAL_HTTP_RETRY_DELAY") ?? policy.firstPause)
        return policy
    }

    /// - Parameter isSameServer: false after a redirect to another server, which gets no credentials.
    func request(_ url: String, isEncrypted: Bool, isSameServer: Bool) -> HTTPRequest {
        var variables = self
        variables.nodeCredentials = NodeCredentials.options(for: isSameServer && isBucket ? path : url)
        return variables.requestWithCredentials(url, isEncrypted: isEncrypted, isSameServer: isSameServer)
    }

    private func requestWithCredentials(_ url: String, isEncrypted: Bool, isSameServer: Bool) -> HTTPRequest {
        let credentials = NodeCredentials.current
        var request = HTTPRequest(url)
        var options = HTTPOptions()
        options.proxy = (isEncrypted ? self["GDAL_HTTPS_PROXY"] : nil) ?? self["GDAL_HTTP_PROXY"]
        (options.proxyLogin, options.proxyLoginScheme) = (
            self["GDAL_HTTP_PROXYUSERPWD"], self["GDAL_PROXY_AUTH"]
        )
        options.usesNetrc = isOn("GDAL_HTTP_NETRC") ?? true
        options.netrcFile = self["GDAL_HTTP_NETRC_FILE"] ?? self["NETRC"]
        options.cookieFile = self["GDAL_HTTP_COOKIEFILE"]
        // All requests share one cookie jar, which would leak a cookie file that this host may not receive.
        options.keepsCookies =
            options.cookieFile != nil || credentials?.names.contains("GDAL_HTTP_COOKIEFILE") != true
        options.authorityFile =
            self["GDAL_CURL_CA_BUNDLE"] ?? self["CURL_CA_BUNDLE"].flatMap { $0.isEmpty ? nil : $0 }
        options.authorityFolder = self["GDAL_HTTP_CAPATH"]
        options.verifies = isOn("GDAL_HTTP_UNSAFESSL") != true
        (options.certificateFile, options.certificateType) = (
            self["GDAL_HTTP_SSLCERT"], self["GDAL_HTTP_SSLCERTTYPE"]
        )
        (options.keyFile, options.keyPassword) = (self["GDAL_HTTP_SSLKEY"], self["GDAL_HTTP_KEYPASSWD"])
        options.offersHTTP2 = self["GDAL_HTTP_VERSION"]?.hasPrefix("1") != true
        options.loginScheme = self["GDAL_HTTP_AUTH"]
        request.fields["User-Agent"] = self["GDAL_HTTP_USERAGENT"]
        if isSameServer {
            (options.login, options.cookie) = (self["GDAL_HTTP_USERPWD"], self["GDAL_HTTP_COOKIE"])
            if options.loginScheme?.uppercased() == "BEARER" {
                request.fields["Authorization"] = self["GDAL_HTTP_BEARER"].map { "Bearer \($0)" }
            }
        }
        for line in headerLines where isSameServer || credentials?.allows(url) != false {
            guard let colon = line.firstIndex(of: ":") else { continue }
            let name = String(line[..<colon]).trimmed
            if isSameServer || !["authorization", "cookie", "host"].contains(name.lowercased()) {
                request.fields[name] = String(line[colon...].dropFirst()).trimmed
            }
        }
        request.options = options
        let waits = ["GDAL_HTTP_LOW_SPEED_TIME", "GDAL_HTTP_TIMEOUT"].compactMap(number).filter { $0 > 0 }
        request.timeouts.connect = number("GDAL_HTTP_CONNECTTIMEOUT") ?? 15
        request.timeouts.answer = waits.min() ?? 3600
        request.timeouts.silence = request.timeouts.answer
        request.timeouts.minSpeed = Int(number("GDAL_HTTP_LOW_SPEED_LIMIT") ?? 1)
        return request
    }

    private var headerLines: [String] {
        let file = self["GDAL_HTTP_HEADER_FILE"].flatMap { try? String(contentsOfFile: $0, encoding: .utf8) }
        let lines = file?.components(separatedBy: .newlines) ?? []
        guard let text = self["GDAL_HTTP_HEADERS"] else { return lines }
        if text.contains(where: \.isNewline) { return lines + text.components(separatedBy: .newlines) }
        let list = CSLTokenizeString2(text, ",", CSLT_HONOURSTRINGS)
        defer { CSLDestroy(list) }
        let fields = StringList.strings(list)
        // A single field may have commas of its own.
        return lines + (fields.allSatisfy { $0.contains(":") } ? fields : [text])
    }
}
