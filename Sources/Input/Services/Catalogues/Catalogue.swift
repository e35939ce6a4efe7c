import Basics
import Catalogues
import Foundation
import HTTP
import Products
import Requests
import Scenes

/// Sends requests to the STAC API of one service. Credentials are sent only to that service's hosts.
struct Catalogue: Sendable {
    let service: SceneService
    var http: HTTPClient
    /// Returns the current credentials for the API.
    var credentials: @Sendable () async throws -> ServiceKey = { ServiceKey() }
    /// Whether a host is in a private network.
    var isPrivate: @Sendable (String) async -> Bool = { await PublicAddress.isPrivate($0) }

    struct SearchResults: Sendable {
        var scenes: [FoundScene] = []
        /// A message for each unusable item.
        var leftOut: [String] = []
        /// The properties of the items that the filter rejected.
        var rejected: [[String: ItemFilter.Value]] = []
        var properties: [[String: ItemFilter.Value]] = []
        /// The number of items that the service reported but did not return.
        var shortfall = 0
        /// The collections of the items that the service returned without being asked.
        var otherCollections: Set<String> = []
        /// Whether further pages were left unread.
        var hasMore = false
    }

    /// Runs the searches, and returns their scenes without duplicates.
    ///
    /// - Parameters:
    ///   - maxPages: the page limit of each search.
    ///   - maxItems: `TooManyScenes` is thrown as soon as more items are known to match.
    /// - Throws: `ServiceError`, `SceneError` for an invalid response, `CancellationError`.
    func scenes(_ searches: [ItemSearch], reader: ItemReader, maxPages: Int = .max, maxItems: Int = .max)
        async throws
        -> SearchResults
    {
        try await withThrowingTaskGroup(of: (Int, ItemPage.Contents).self) { group in
            var results = SearchResults()
            var count = 0
            for search in searches {
                var paging = try ItemPaging(search, at: service.url, reader: reader)
                let first = count
                while let request = paging.request, count - first < maxPages {
                    guard let page = try await page(request, &paging) else { continue }
                    guard paging.matchCount <= maxItems else {
                        throw TooManyScenes(
                            count: paging.matchCount, dates: search.dates, isReported: paging.isCounted)
                    }
                    group.addTask { [count] in (count, page.read()) }
                    count += 1
                }
                results.shortfall += paging.shortfall
                results.otherCollections.formUnion(paging.otherCollections.keys)
                results.hasMore = results.hasMore || paging.request != nil
            }
            var pages = [ItemPage.Contents](repeating: ItemPage.Contents(), count: count)
            for try await (number, page) in group { pages[number] = page }
            // Searches on both sides of 180° may find the same scene.
            var known: Set<[String]> = []
            for page in pages {
                results.scenes += page.scenes.filter { known.insert([$0.collection, $0.id]).inserted }
                results.leftOut += page.leftOut
                results.rejected += page.rejected
                results.properties += page.properties
            }
            return await withoutPrivateFiles(results)
        }
    }

    /// Fetches one page. Returns nil if `paging` has chosen another request to try.
    private func page(_ request: PageRequest, _ paging: inout ItemPaging) async throws -> ItemPage? {
        let httpRequest = self.httpRequest(request)
        // An oversized page fails every time, so smaller pages are tried before long retries. Rate-limited
        // requests are retried from the start, and a size that has worked gets a few quick retries.
        var limitedClient = http
        for attempts in [4, http.policy.maxAttempts] {
            let statuses = [429, 503] + (paging.isSizeProven && attempts == 4 ? [500, 502, 504] : [])
            limitedClient.shouldRetry = { $0.map(statuses.contains) == true }
            limitedClient.policy.maxAttempts = min(attempts, http.policy.maxAttempts)
            do {
                let response = try await send(httpRequest, limitedClient)
                if response.status == 200 { return try paging.take(response.body) }
                if paging.handleRejection(response.status, response.bodyExcerpt) { return nil }
                guard [429, 503].contains(response.status) else { break }
                if attempts == http.policy.maxAttempts { throw refusal(response) }
            } catch let error as HTTPError where [.timedOut, .broken, .tooLong].contains(error.kind) {
                if paging.handleRejection(nil) { return nil }
                break
            } catch let error as HTTPError {
                guard error.isTransient else { throw ServiceError(error, from: service.name) }
                break
            }
        }
        let response = try await self.response(to: httpRequest)
        guard response.status == 200 else { throw refusal(response) }
        return try paging.take(response.body)
    }

    private func httpRequest(_ request: PageRequest) -> HTTPRequest {
        var httpRequest = request.body.map { HTTPRequest(request.url, json: $0) } ?? HTTPRequest(request.url)
        httpRequest.fields.merge(request.fields) { $1 }
        httpRequest.isIdempotent = true
        return httpRequest
    }

    /// Sends a request with the full retry policy, and reports a network failure as a `ServiceError`.
    func response(to request: HTTPRequest) async throws -> BufferedResponse {
        do { return try await send(request, http) } catch let error as HTTPError {
            throw ServiceError(error, from: service.name)
        }
    }

    func collections() async throws -> [String] { try await describedCollections().map(\.id) }

    func describedCollections() async throws -> [SceneCollection] {
        var paging = try CollectionPaging(at: service.url, of: service.name)
        while let request = paging.request {
            let response = try await self.response(to: httpRequest(request))
            if response.status == 200 {
                try paging.take(response.body)
            } else if [401, 403, 429].contains(response.status) || !paging.handleRejection() {
                throw refusal(response)
            }
        }
        return paging.collections
    }

    /// Returns whether an unlisted collection exists. Some servers list only part of their collections.
    func has(_ collection: String) async throws -> Bool {
        let response = try await self.response(to: HTTPRequest(address(of: ["collections", collection])))
        return response.status == 200 && CollectionNames.isNamed(collection, response.body)
    }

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

    /// Sends a request with the service's credentials, and follows redirects. Other hosts receive neither the
    /// credentials nor the headers that the service asked for.
    func send(_ request: HTTPRequest, _ http: HTTPClient) async throws -> BufferedResponse {
        var request = request
        let headers = request.fields
        let key = try await credentials()
        for _ in 0..<4 {
            let address = URL(string: request.url)
            if isServiceHost(address) {
                request.fields = headers.merging(key.fields) { $1 }
                request.url = key.authorising(request.url)
            } else {
                request.fields = headers.filter { ["Content-Type", "Accept"].contains($0.key) }
            }
            request.isForPublicServers = await mustBePublic(address)
            let response = try await http.send(request)
            guard let next = response.head.redirect else { return response }
            request.url = next
            // The target of 303 is the result itself (RFC 9110, section 15.4.4).
            if response.status == 303 { (request.method, request.body) = ("GET", nil) }
        }
        throw HTTPError(.other, "it redirects too often")
    }

    /// Returns whether a URL belongs to the service's configured API server or token server.
    func isServiceHost(_ address: URL?) -> Bool {
        let tokens = service.access == .containerTokens ? service.files : nil
        return [service.url, tokens].compactMap(\.self).contains {
            Self.isSameServer(address, URL(string: $0))
        }
    }

    /// Returns whether two URLs have the same server, so that credentials for one may be sent to the other.
    static func isSameServer(_ a: URL?, _ b: URL?) -> Bool {
        guard let a = HTTPOrigin(a?.absoluteString ?? "") else { return false }
        return HTTPOrigin(b?.absoluteString ?? "")?.trusts(a) ?? false
    }

    /// Returns the error for a status other than 200.
    func refusal(_ response: BufferedResponse) -> ServiceError {
        let excerpt = response.bodyExcerpt
        let shown = excerpt.contains("<") || excerpt.isEmpty ? "" : " (\(RequestError.quoted(excerpt)))"
        let remedy =
            switch response.status {
            case 401, 403: service.keyRemedy
            case 404: "check that \(service.url) is the URL of a STAC API"
            case 429, 500...: "try again later"
            default: "check the collection and the dates"
            }
        return ServiceError(
            "\(service.name) rejected the search with status \(response.status)\(shown); \(remedy)",
            isTransient: response.status == 429 || response.status >= 500)
    }
}

extension BufferedResponse {
    /// The start of the response body, for error messages.
    fileprivate var bodyExcerpt: String { String(decoding: body.prefix(200), as: UTF8.self) }
}
