import Basics
import Foundation
import HTTP
import Synchronization
import Threads

/// Downloads a file or a byte range over HTTP, and handles redirects, credentials and retries.
struct WebFetch {
    typealias Refusal = HostGate.Refusal
    private let file: RemoteFile
    private let url: String
    private var bucket: BucketRequest?
    private let variables: HTTPVariables
    /// The URL that the last request was redirected to.
    var location: String?
    /// Turning this off may reach another of the machines behind the host name.
    var reusesConnection = true
    /// Whether the server has sent a part of this file before.
    var wasServed = false
    /// If set, the request goes to the file's bucket with this query, as for a listing.
    var query: [String: String]?
    /// The latest request that each host has accepted.
    private static let lastAccepted = SharedCache<
        HostGate.HostKey, (fetch: WebFetch, time: ContinuousClock.Instant)
    >(limit: 1000)

    /// A file of up to this size is accepted whole from a server without range requests.
    private static let smallFileBytes = 160 << 10

    /// Returns nil for a file that GDAL fetches.
    init?(_ file: RemoteFile) {
        guard let url = file.url else { return nil }
        self.file = file
        self.url = url
        variables = HTTPVariables(path: file.path)
    }

    /// Returns nil if the bucket has no URL.
    init?(_ file: RemoteFile, in bucket: BucketRequest) {
        guard let url = bucket.request()?.url.prefix(while: { $0 != "?" }) else { return nil }
        self.file = file
        self.url = String(url)
        self.bucket = bucket
        variables = HTTPVariables(path: bucket.path, isBucket: true)
    }

    /// Requests one byte, without retries. Returns the failure, or nil on success.
    func probe() -> Refusal? {
        do { _ = try follow(from: nil, RequestSpec(bytes: 0..<1, limit: 1000)) } catch { return error }
        return nil
    }

    /// Downloads a whole file, which the server may generate on the fly.
    func document(limit: Int) throws(RasterError) -> Data {
        let answer = try perform(RequestSpec(limit: limit))
        guard !answer.isTruncated else {
            throw RasterError(
                "cannot read \(file.address.onOneLine): it is larger than \(limit >> 20) MiB, the "
                    + "limit for metadata; check the file")
        }
        return answer.body
    }

    /// Requests a byte range. The response may hold fewer bytes, or more.
    func range(_ bytes: Range<Int>) throws(RasterError) -> RemoteFile.RangeResponse {
        let answer = try perform(RequestSpec(bytes: bytes, limit: max(bytes.count, Self.smallFileBytes)))
        let head = answer.head
        var metadata = RemoteFile.FileMetadata(size: answer.body.count)
        for name in ["etag", "last-modified", "date"] { metadata.headers[name] = head.field(name) }
        metadata.modified =
            metadata.headers["last-modified"].flatMap(HTTPHead.date).map {
                Int($0.timeIntervalSince1970) &* 1_000_000_000
            } ?? 0
        metadata.isFolder = head.url == url + "/" || url.hasSuffix("/") && !url.contains("?")
        let contentRange =
            head.field("content-range")?.split { " =-/".contains($0) }.dropFirst().map { Int($0) } ?? []
        var result = RemoteFile.RangeResponse(
            metadata: metadata, data: answer.body, location: head.url == url ? nil : head.url)
        func length(_ head: HTTPHead) -> Int? { head.field("content-length").flatMap { Int($0) } }
        if head.status == 416 {
            result.metadata.size = (contentRange.last ?? nil) ?? 0
            result.data = Data()
        } else if head.status == 206 || contentRange.count == 3 {
            result.offset = (contentRange.first ?? nil) ?? bytes.lowerBound
            var size = contentRange.count == 3 ? contentRange[2] : nil
            if size == nil { size = length(try perform(RequestSpec(limit: 1, method: "HEAD")).head) }
            guard let size, size < 1 << 60, result.offset <= bytes.lowerBound,
                result.bytes.upperBound <= size,
                result.bytes.contains(bytes.lowerBound) || size <= bytes.lowerBound
            else {
                throw file.error(
                    "its server returned a different byte range than was requested", nil, .unreachable)
            }
            result.metadata.size = size
        } else if answer.isTruncated {
            result.metadata.size = max(length(head) ?? 0, answer.body.count + 1)
            result.metadata.hasRanges = false
        } else if bytes.lowerBound > 0, head.field("content-type")?.hasPrefix("text/html") == true {
            throw file.error(
                "its server returned a web page instead, probably a login page", remedy, .refused(status: 401)
            )
        }
        return result
    }

    private struct RequestSpec {
        var bytes: Range<Int>?
        let limit: Int
        var method = "GET"
    }

    private func perform(_ spec: RequestSpec) throws(RasterError) -> BufferedResponse {
        guard let home = HTTPOrigin(url) else {
            throw file.error("this is not an HTTP URL", nil, .absent)
        }
        // A signed URL is specific to one file, so it does not count among the host's credentials.
        let isSigned = file.access?.end != nil || file.key != file.path
        let credentials =
            isSigned ? [] : (file.access?.fields.values.sorted() ?? []) + [String(url.drop { $0 != "?" })]
        let hostKey = HostGate.HostKey(
            host: String(url.split(separator: "/", maxSplits: 2).prefix(2).joined()),
            credentials: (credentials + NodeCredentials.options(for: url).keys.sorted()).hashValue)
        return try HostRequests.shared.withSlot(
            bucket == nil ? home.name : Location(file.path).host, isUrgent: true
        ) {
            Result { () throws(Refusal) in
                try HostGate.shared.withAdmission(hostKey) { () throws(Refusal) in
                    try retrying(spec, hostKey, host: home.name)
                }
            }
        }.mapError { file.error($0.reason, $0.remedy, $0.failure) }.get()
    }

    private func retrying(_ spec: RequestSpec, _ hostKey: HostGate.HostKey, host: String) throws(Refusal)
        -> BufferedResponse
    {
        var fetch = self
        var retries = Retries(host: host, policy: variables.retryPolicy)
        var isLastAttempt = false
        let recently = ContinuousClock.now - .seconds(300)
        while true {
            do {
                let answer = try fetch.attempt(spec)
                retries.answered()
                Self.lastAccepted[hostKey] = (self, .now)
                return answer
            } catch {
                var fault = error.error.flatMap(retries.fault) ?? error.fault
                if fault == .refused {
                    guard !isLastAttempt, file.access?.isExpiring != true,
                        let earlier = Self.lastAccepted[hostKey],
                        wasServed || earlier.time > recently
                    else {
                        throw error
                    }
                    // The host has accepted these credentials before. If that request still works, either
                    // only this file is forbidden or an outage has just ended, and one more attempt tells.
                    isLastAttempt =
                        !wasServed && error.code != "InvalidAccessKeyId"
                        && [nil, .absent].contains(earlier.fetch.probe()?.failure)
                    if isLastAttempt { continue }
                    if url.contains("?") { fault = .refusedSignature }
                }
                if error.failure == .absent { retries.answered() }
                guard !Inquiry.isStopped, let fault,
                    let pause = retries.pause(after: fault, reason: error.reason, requested: error.retryAfter)
                else { throw error }
                if error.isRateLimit { HostRequests.shared.backOff() }
                Inquiry.sleep(seconds: pause)
                fetch.location = nil
                // A host that limits our rate has a working connection, and a new one would add to its load.
                fetch.reusesConnection = reusesConnection && error.isRateLimit && retries.failures < 3
            }
        }
    }

    private func attempt(_ spec: RequestSpec) throws(Refusal) -> BufferedResponse {
        // The target of an earlier redirect may have a signature that has expired.
        if let location, let answer = try? follow(from: location, spec) { return answer }
        return try follow(from: nil, spec)
    }

    /// Sends a request, and follows its redirects.
    ///
    /// - Parameter start: is nil for the file's own URL.
    private func follow(from start: String?, _ spec: RequestSpec) throws(Refusal) -> BufferedResponse {
        var target = start
        var mayChangeRegion = true
        for _ in 0..<12 {
            let signed = target == nil ? bucket?.request(query: query) : nil
            let next = target ?? signed?.url ?? url
            guard let origin = HTTPOrigin(next), let home = signed == nil ? HTTPOrigin(url) : origin else {
                break
            }
            var request = request(next, at: origin, from: home)
            request.method = spec.method
            request.fields.merge(signed?.fields ?? [:]) { $1 }
            request.fields["Range"] = spec.bytes.map { "bytes=\($0.lowerBound)-\($0.upperBound - 1)" }
            let servers = [origin.name, home.name, file.access?.origin ?? home.name]
            let answer = try send(request, for: servers, limit: spec.limit)
            if (200..<300).contains(answer.status) || answer.status == 416 && spec.bytes != nil {
                return answer
            }
            if exchange(&mayChangeRegion, with: false), bucket?.learnRegion(from: answer) == true { continue }
            target = answer.head.redirect
            guard target != nil else {
                throw refusal(
                    answer, by: origin == home ? "its server" : "it redirects to \(origin.name), which",
                    at: next)
            }
        }
        throw Refusal(
            reason: "its redirects do not lead to a file, probably because a login failed", remedy: remedy,
            failure: .refused(status: 401), failureThreshold: 2)
    }

    private func request(_ url: String, at origin: HTTPOrigin, from home: HTTPOrigin) -> HTTPRequest {
        var request = variables.request(
            url, isEncrypted: origin.isEncrypted, isSameServer: home.trusts(origin))
        request.options.reusesConnection = reusesConnection
        // The headers are only for the file's own server, and not for one that a VRT or a redirect names.
        if let access = file.access, !access.fields.isEmpty,
            RemoteFile(access.containingFile.path).url.flatMap(HTTPOrigin.init)?.trusts(
                origin, or: access.fieldHosts)
                == true,
            url == self.url || RemoteFile(url).key == url
        {
            request.fields.merge(access.fields) { $1 }
        }
        return request
    }

    /// - Parameter servers: the request's host, then the file's own, whose limit also covers its redirects.
    private func send(_ request: HTTPRequest, for servers: [String], limit: Int) throws(Refusal)
        -> BufferedResponse
    {
        var client = HTTPClient()
        client.bodyLimit = limit
        func attempt(_ request: HTTPRequest) -> Result<BufferedResponse, HTTPError> {
            Result { () throws(HTTPError) in try client.wait(for: request, stop: Inquiry.current?.stop) }
        }
        var outcome: Result<BufferedResponse, HTTPError>?
        // A node that is cut off from a host must not hold the cluster's permits while it tries to connect.
        if servers.contains(where: HostOutages.shared.isSilent),
            servers.contains(where: { ClusterLimit.archive(limiting: $0) != nil })
        {
            var probe = request
            probe.options.connectsOnly = true
            if case .failure(let error) = attempt(probe), error.kind == .timedOut {
                outcome = .failure(error)
            }
        }
        outcome = outcome ?? ClusterLimit.withPermit(for: servers) { attempt(request) }
        guard let outcome else {
            throw Refusal(reason: ClusterLimit.refusal, remedy: nil, failure: .unreachable)
        }
        let answer: BufferedResponse
        do { answer = try outcome.get() } catch {
            let isStoreWithoutTLS = error.kind == .unencrypted && bucket?.isS3 == true
            throw Refusal(
                reason: error.isTransient ? "its server does not answer (\(error.reason))" : error.reason,
                remedy: error.isTransient
                    ? nil : isStoreWithoutTLS ? ReadRemedy.storeWithoutTLS : error.remedy,
                failure: .unreachable,
                failureThreshold: error.isTransient ? nil : 1, error: error)
        }
        RemoteFile.bytesReceived.add(answer.body.count, ordering: .relaxed)
        guard
            answer.status != 206 || !answer.body.isEmpty || request.method == "HEAD"
                || request.fields["Range"]?.hasPrefix("bytes=0-") == true
        else {
            throw Refusal(
                reason: "its server sends no bytes", remedy: nil, failure: .unreachable, fault: .interrupted)
        }
        return answer
    }

    private var remedy: String {
        file.access?.remedy ?? bucket?.loginFailure?.text ?? bucket.map {
            ReadRemedy.bucket($0.path, hasCredentials: !$0.isAnonymous)
        }
            ?? NodeCredentials.remedy(for: url) ?? ReadRemedy.login
    }

    private func refusal(_ answer: BufferedResponse, by server: String, at address: String) -> Refusal {
        let credentialsAdvice =
            bucket != nil ? nil : NodeCredentials.remedy(for: url) ?? NodeCredentials.remedy(for: address)
        let code = answer.storeValue("Code")
        let isBusy = HTTPClient.isBusy(answer.status) || code == "RequestTimeout"
        let failure = isBusy ? .unreachable : ReadFailure(status: answer.status)
        let mayRecover =
            answer.status == 403 && code != "RequestTimeTooSkewed"
            || code == "ExpiredToken" && bucket?.isSignedByGDAL == true
        let meaning =
            switch failure {
            case .absent: "has no such file"
            case .unreachable: "is busy or failing"
            default: answer.status == 401 ? "requires a login" : "refuses it"
            }
        let isLocked = answer.status == 401 || ["InvalidAccessKeyId", "RequestTimeTooSkewed"].contains(code)
        // Some servers report a file as missing to clients without credentials.
        let advice =
            failure.isRefusal
            ? file.access?.remedy ?? credentialsAdvice ?? remedy
            : failure == .absent ? credentialsAdvice.map { "check the path; \($0)" } : nil
        return Refusal(
            reason: "\(server) \(meaning) (HTTP \(answer.status)\(code.map { ", \($0)" } ?? ""))",
            remedy: code.flatMap { ReadRemedy.storeCodes[$0] } ?? advice,
            failure: failure.isRefusal && bucket?.loginFailure?.isTransient == true ? .unreachable : failure,
            failureThreshold: isLocked ? 3 : nil,
            fault: isBusy ? .busy : mayRecover ? .refused : nil, retryAfter: answer.head.retryAfter,
            code: code, isRateLimit: [429, 503].contains(answer.status))
    }
}
