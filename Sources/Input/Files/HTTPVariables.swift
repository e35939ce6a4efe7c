import CGDAL
import Foundation
import HTTP

/// GDAL's variables for HTTP, which hold for our requests of files, too.
struct HTTPVariables {
    let path: String
    /// The node's credentials for the server of one request.
    private var granted: [String: String] = [:]

    init(path: String) { self.path = path }

    private subscript(name: String) -> String? {
        let value = VSIGetPathSpecificOption(path, name, nil).map { String(cString: $0) }
        // A value for this path precedes the general one, except where the node itself has turned netrc off.
        return name == "GDAL_HTTP_NETRC" ? granted[name] ?? value : value ?? granted[name]
    }

    private func number(_ name: String) -> Double? {
        self[name].flatMap(Double.init).flatMap { (0...1e6).contains($0) ? $0 : nil }
    }

    private func isOn(_ name: String) -> Bool? { self[name].map { CPLTestBoolean($0) != 0 } }

    var client: HTTPClient {
        var client = HTTPClient()
        client.attempts = 1 + Int(number("GDAL_HTTP_MAX_RETRY") ?? 5)
        client.firstPause = number("GDAL_HTTP_RETRY_DELAY") ?? 0.5
        return client
    }

    /// - Parameter isHome: false after a redirect to another server, which gets no login.
    func request(_ url: String, isEncrypted: Bool, isHome: Bool) -> HTTPRequest {
        var variables = self
        variables.granted = NodeCredentials.options(for: url)
        return variables.grantedRequest(url, isEncrypted: isEncrypted, isHome: isHome)
    }

    private func grantedRequest(_ url: String, isEncrypted: Bool, isHome: Bool) -> HTTPRequest {
        let credentials = NodeCredentials.current
        var (request, options) = (HTTPRequest(url), HTTPOptions())
        options.proxy = (isEncrypted ? self["GDAL_HTTPS_PROXY"] : nil) ?? self["GDAL_HTTP_PROXY"]
        (options.proxyLogin, options.proxyLoginScheme) = (
            self["GDAL_HTTP_PROXYUSERPWD"], self["GDAL_PROXY_AUTH"]
        )
        options.usesNetrc = isOn("GDAL_HTTP_NETRC") ?? true
        options.netrcFile = self["GDAL_HTTP_NETRC_FILE"] ?? self["NETRC"]
        options.cookieFile = self["GDAL_HTTP_COOKIEFILE"]
        // All requests share one cookie jar, which would pass on the cookies of a withheld file.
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
        if isHome {
            (options.login, options.cookie) = (self["GDAL_HTTP_USERPWD"], self["GDAL_HTTP_COOKIE"])
            if options.loginScheme?.uppercased() == "BEARER" {
                request.fields["Authorization"] = self["GDAL_HTTP_BEARER"].map { "Bearer \($0)" }
            }
        }
        for line in headerLines where isHome || credentials?.allows(url) != false {
            guard let colon = line.firstIndex(of: ":") else { continue }
            let name = String(line[..<colon]).trimmed
            if isHome || !["authorization", "cookie", "host"].contains(name.lowercased()) {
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
