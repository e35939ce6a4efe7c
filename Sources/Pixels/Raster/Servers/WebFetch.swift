import Foundation
import HTTP

/// Asks a web server for a file or a range of it, through redirects and logins.
struct WebFetch {
    private typealias Refusal = HostGate.Refusal
    private let file: RemoteFile
    private let url: String
    private let variables: HTTPVariables
    /// Where redirects led the last time.
    var location: String?
    /// Behind one name there may be several machines, and a connection leads to one of them.
    var reusesConnection = true

    /// Bytes of a file that a server without ranges may give whole.
    private static let smallFile = 160 << 10

    /// nil for a file that GDAL fetches.
    init?(_ file: RemoteFile) {
        guard let url = file.url else { return nil }
        (self.file, self.url, variables) = (file, url, HTTPVariables(path: file.path))
    }

    /// All of a file that may be made while it is sent.
    func document(limit: Int) throws(RasterError) -> Data {
        let answer = try ask(nil, limit: limit)
        guard !answer.isCut else {
            throw RasterError(
                "cannot read \(file.address.onOneLine): it is larger than \(limit >> 20) MiB, the "
                    + "limit for metadata; check the file")
        }
        return answer.body
    }

    /// The answer may hold fewer bytes, or more.
    func range(_ bytes: Range<Int>) throws(RasterError) -> RemoteFile.Answer {
        let answer = try ask(bytes, limit: max(bytes.count, Self.smallFile))
        let head = answer.head
        var facts = RemoteFile.Facts(size: answer.body.count)
        for name in ["etag", "last-modified", "date"] { facts.headers[name] = head.field(name) }
        facts.modified =
            facts.headers["last-modified"].flatMap(HTTPHead.date).map {
                Int($0.timeIntervalSince1970) &* 1_000_000_000
            } ?? 0
        facts.isFolder = head.url == url + "/" || url.hasSuffix("/") && !url.contains("?")
        let told =
            head.field("content-range")?.split { " =-/".contains($0) }.dropFirst().map { Int($0) } ?? []
        var result = RemoteFile.Answer(
            facts: facts, data: answer.body, location: head.url == url ? nil : head.url)
        func length(_ head: HTTPHead) -> Int? { head.field("content-length").flatMap { Int($0) } }
        if head.status == 416 {
            (result.facts.size, result.data) = ((told.last ?? nil) ?? 0, Data())
        } else if head.status == 206 || told.count == 3 {
            result.offset = (told.first ?? nil) ?? bytes.lowerBound
            var size = told.count == 3 ? told[2] : nil
            if size == nil { size = length(try ask(nil, limit: 1, method: "HEAD").head) }
            guard let size, size < 1 << 60, result.offset <= bytes.lowerBound,
                result.bytes.upperBound <= size,
                result.bytes.contains(bytes.lowerBound) || size <= bytes.lowerBound
            else { throw file.error("its server gives other bytes than were asked for", nil, .unreachable) }
            result.facts.size = size
        } else if answer.isCut {
            (result.facts.size, result.facts.hasRanges) = (
                max(length(head) ?? 0, answer.body.count + 1), false
            )
        } else if bytes.lowerBound > 0, head.field("content-type")?.hasPrefix("text/html") == true {
            throw file.error(
                "its server gives a web page instead, as for a login", remedy, .refused(status: 401))
        }
        return result
    }

    private func ask(_ bytes: Range<Int>?, limit: Int, method: String = "GET") throws(RasterError)
        -> HTTPAnswer
    {
        guard let home = HTTPOrigin(url) else {
            throw file.error("this is not an HTTP address", nil, .absent)
        }
        func follow(from start: String) throws(Refusal) -> HTTPAnswer {
            var next = start
            for _ in 0..<12 {
                guard let origin = HTTPOrigin(next) else { break }
                var request = request(next, at: origin, from: home)
                request.method = method
                request.fields["Range"] = bytes.map { "bytes=\($0.lowerBound)-\($0.upperBound - 1)" }
                let answer = try send(request, limit: limit)
                if (200..<300).contains(answer.status) || answer.status == 416 && bytes != nil {
                    return answer
                }
                guard let target = answer.head.redirect else {
                    throw refusal(
                        answer, by: origin == home ? "its server" : "it redirects to \(origin.name), which",
                        at: next)
                }
                next = target
            }
            throw Refusal(
                reason: "its redirects lead to no file, as for a failed login", remedy: remedy,
                failure: .refused(status: 401), patience: 2)
        }
        // What is signed for one file does not tell who asks.
        let isSigned = file.access?.end != nil || file.key != file.path
        let credentials =
            isSigned ? [] : (file.access?.fields.values.sorted() ?? []) + [String(url.drop { $0 != "?" })]
        let visit = HostGate.Visit(
            host: String(url.split(separator: "/", maxSplits: 2).prefix(2).joined()),
            credentials: (credentials + NodeCredentials.options(for: url).keys.sorted()).hashValue)
        return try HostRequests.shared.asking(home.name, isUrgent: true) {
            Result { () throws(Refusal) in
                try HostGate.shared.passing(visit) { () throws(Refusal) in
                    // The address that a redirect named is signed for a while only.
                    if let location, let answer = try? follow(from: location) { return answer }
                    return try follow(from: url)
                }
            }
        }.mapError { file.error($0.reason, $0.remedy, $0.failure) }.get()
    }

    private func request(_ url: String, at origin: HTTPOrigin, from home: HTTPOrigin) -> HTTPRequest {
        var request = variables.request(url, isEncrypted: origin.isEncrypted, isHome: home.trusts(origin))
        request.options.reusesConnection = reusesConnection
        // The fields are for the access's own server, and not for one that a VRT or a redirect names.
        if let access = file.access, !access.fields.isEmpty,
            RemoteFile(access.ofFile.path).url.flatMap(HTTPOrigin.init)?.trusts(origin, or: access.fieldHosts)
                == true,
            url == self.url || RemoteFile(url).key == url
        {
            request.fields.merge(access.fields) { $1 }
        }
        return request
    }

    private func send(_ request: HTTPRequest, limit: Int) throws(Refusal) -> HTTPAnswer {
        var client = variables.client
        client.bodyLimit = limit
        do {
            return try client.wait(for: request) { outcome, attempt in
                switch outcome {
                case .success(let answer):
                    if [429, 503].contains(answer.status) { HostRequests.shared.refused() }
                    return true
                // The reader of the file asks again, too.
                case .failure(let error): return error.kind == .broken && attempt < 3
                }
            }
        } catch {
            throw Refusal(
                reason: error.mayPass ? "its server does not answer (\(error.reason))" : error.reason,
                remedy: error.mayPass ? nil : error.remedy, failure: .unreachable,
                patience: error.mayPass ? nil : 1)
        }
    }

    private var remedy: String { file.access?.remedy ?? NodeCredentials.remedy(for: url) ?? ReadRemedy.login }

    private func refusal(_ answer: HTTPAnswer, by server: String, at address: String) -> Refusal {
        let withheld = NodeCredentials.remedy(for: url) ?? NodeCredentials.remedy(for: address)
        let failure = ReadFailure(status: answer.status)
        // Object stores give their reason as XML.
        let code = String(decoding: answer.body.prefix(1000), as: UTF8.self).firstMatch(
            of: /<Code>(\w{1,60})</)?.1
        let meaning =
            switch failure {
            case .absent: "has no such file"
            case .unreachable: "is busy or failing"
            default: answer.status == 401 ? "wants a login" : "refuses it"
            }
        let isLocked = answer.status == 401 || ["InvalidAccessKeyId", "RequestTimeTooSkewed"].contains(code)
        // Some servers hide their files from strangers.
        let advice =
            failure.isRefusal
            ? file.access?.remedy ?? withheld ?? remedy
            : failure == .absent ? withheld.map { "check the path; \($0)" } : nil
        return Refusal(
            reason: "\(server) \(meaning) (HTTP \(answer.status)\(code.map { ", \($0)" } ?? ""))",
            remedy: code == "RequestTimeTooSkewed"
                ? "set the clock of the machine that has the keys" : advice,
            failure: failure, patience: isLocked ? 3 : nil)
    }
}
