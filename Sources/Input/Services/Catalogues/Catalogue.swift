import Foundation
import HTTP
import Mosaic
import Scenes

/// Asks one service's STAC API. Its credentials go to its own host alone.
struct Catalogue: Sendable {
    let service: SceneService
    let http: HTTPClient
    /// What opens the API, now.
    var credentials: @Sendable () async throws -> ServiceKey = { ServiceKey() }
    /// Whether a host is in a private network.
    var isPrivate: @Sendable (String) async -> Bool = { await PublicAddress.isPrivate($0) }

    /// What a search gave.
    struct Findings: Sendable {
        var scenes: [FoundScene] = []
        var leftOut: [String] = []
        /// As `ItemPage.Contents` has them.
        var rejected: [[String: ItemFilter.Value]] = []
        var properties: [[String: ItemFilter.Value]] = []
        /// Items that the service counted and did not give.
        var shortfall = 0
    }

    /// All scenes of some searches.
    ///
    /// - Parameter maxPages: of each search.
    /// - Throws: `ServiceError`, `SceneError` for an answer that is none, `CancellationError`.
    func scenes(_ searches: [ItemSearch], reader: ItemReader, maxPages: Int = .max) async throws -> Findings {
        try await withThrowingTaskGroup(of: (Int, ItemPage.Contents).self) { group in
            var findings = Findings()
            var count = 0
            for search in searches {
                var paging = try ItemPaging(search, at: service.url, reader: reader)
                let first = count
                while let request = paging.request, count - first < maxPages {
                    guard let page = try await page(request, &paging) else { continue }
                    group.addTask { [count] in (count, page.read()) }
                    count += 1
                }
                findings.shortfall += paging.shortfall
            }
            var pages = [ItemPage.Contents](repeating: ItemPage.Contents(), count: count)
            for try await (number, page) in group { pages[number] = page }
            // Searches on both sides of 180° may find the same scene.
            var known: Set<[String]> = []
            for page in pages {
                findings.scenes += page.scenes.filter { known.insert([$0.collection, $0.id]).inserted }
                findings.leftOut += page.leftOut
                findings.rejected += page.rejected
                findings.properties += page.properties
            }
            return await withoutPrivateFiles(findings)
        }
    }

    /// One page; nil when it has to be asked for in another way.
    private func page(
        _ request: PageRequest, _ paging: inout ItemPaging
    ) async throws -> ItemPage? {
        let question = self.question(request)
        // A page that is too large fails each time: smaller ones are tried before patience is. Who counts
        // requests wants patience at once.
        var hasty = http
        hasty.repeats = { $0 == 429 || $0 == 503 }
        for attempts in [4, http.attempts] {
            hasty.attempts = min(attempts, http.attempts)
            do {
                let answer = try await send(question, hasty)
                if answer.status == 200 { return try paging.take(answer.body) }
                if paging.refused(answer.status, answer.words) { return nil }
                guard hasty.repeats(answer.status) else { break }
                if attempts == http.attempts { throw refusal(answer) }
            } catch let error as HTTPError where [.tooSlow, .broken, .tooLong].contains(error.kind) {
                if paging.refused(nil) { return nil }
                break
            } catch let error as HTTPError {
                guard error.mayPass else { throw ServiceError(error, from: service.name) }
                break
            }
        }
        return try paging.take(try await patiently(question).body)
    }

    private func question(_ request: PageRequest) -> HTTPRequest {
        var question = request.body.map { HTTPRequest(request.url, json: $0) } ?? HTTPRequest(request.url)
        question.fields.merge(request.fields) { $1 }
        question.isRepeatable = true
        return question
    }

    /// The answer to a question that has to succeed.
    private func patiently(_ question: HTTPRequest) async throws -> HTTPAnswer {
        let answer: HTTPAnswer
        do { answer = try await send(question, http) } catch let error as HTTPError {
            throw ServiceError(error, from: service.name)
        }
        guard answer.status == 200 else { throw refusal(answer) }
        return answer
    }

    /// The names of the service's collections.
    func collections() async throws -> [String] {
        var paging = try CollectionPaging(at: service.url, of: service.name)
        while let request = paging.request {
            let answer: HTTPAnswer
            do { answer = try await send(question(request), http) } catch let error as HTTPError {
                throw ServiceError(error, from: service.name)
            }
            if answer.status == 200 {
                try paging.take(answer.body)
            } else if [401, 403, 429].contains(answer.status) || !paging.refused() {
                throw refusal(answer)
            }
        }
        return paging.names
    }

    /// Whether a collection is there that the list does not have: some servers list a part of them.
    func has(_ collection: String) async throws -> Bool {
        do {
            let answer = try await send(HTTPRequest(address(of: ["collections", collection])), http)
            return answer.status == 200 && CollectionNames.isNamed(collection, answer.body)
        } catch let error as HTTPError {
            throw ServiceError(error, from: service.name)
        }
    }

    /// The address of an item.
    func address(ofItem id: String, in collection: String) -> String {
        address(of: ["collections", collection, "items", id])
    }

    private func address(of names: [String]) -> String {
        let path = names.map {
            $0.addingPercentEncoding(withAllowedCharacters: .alphanumerics.union(.init(charactersIn: "-._~")))
                ?? $0
        }
        return service.url + "/" + path.joined(separator: "/")
    }

    /// Sends a request with what opens the service, and follows redirects, elsewhere without that and without
    /// what the service wanted to be told.
    func send(_ request: HTTPRequest, _ http: HTTPClient) async throws -> HTTPAnswer {
        var request = request
        let (own, key) = (request.fields, try await credentials())
        for _ in 0..<4 {
            let address = URL(string: request.url)
            if isOwn(address) {
                request.fields = own.merging(key.fields) { $1 }
                request.url = key.opening(request.url)
            } else {
                request.fields = own.filter { ["Content-Type", "Accept"].contains($0.key) }
            }
            request.isForPublicServers = await isForeign(address)
            let answer = try await http.send(request)
            guard let next = answer.head.redirect else { return answer }
            request.url = next
        }
        throw HTTPError(.other, "it redirects too often")
    }

    /// Whether an address is of the servers that were set up as this service's: its API, and what issues its
    /// tokens.
    func isOwn(_ address: URL?) -> Bool {
        let tokens = service.access == .containerTokens ? service.files : nil
        return [service.url, tokens].compactMap(\.self).contains {
            Self.isSameServer(address, URL(string: $0))
        }
    }

    /// Whether credentials for one address may go to the other.
    static func isSameServer(_ a: URL?, _ b: URL?) -> Bool {
        guard let a = HTTPOrigin(a?.absoluteString ?? "") else { return false }
        return HTTPOrigin(b?.absoluteString ?? "")?.trusts(a) ?? false
    }

    /// What a status other than 200 means.
    func refusal(_ answer: HTTPAnswer) -> ServiceError {
        let said = answer.words
        let shown = said.contains("<") || said.isEmpty ? "" : " (\(RequestError.quoted(said)))"
        let remedy =
            switch answer.status {
            case 401, 403: service.keyRemedy
            case 404: "check that \(service.url) is the address of a STAC API"
            case 429, 500...: "try again later"
            default: "check the collection and the dates"
            }
        return ServiceError(
            "\(service.name) rejected the search with status \(answer.status)\(shown); \(remedy)",
            mayPass: answer.status == 429 || answer.status >= 500)
    }
}

extension HTTPAnswer {
    /// The beginning of what a server says of a refusal.
    fileprivate var words: String { String(decoding: body.prefix(200), as: UTF8.self) }
}
