import Basics
public import Foundation
public import Products
import Requests
public import Scenes

/// Pages through the results of a STAC search, and works around servers with faulty pagination. It does no
/// I/O: send `request`, report the response (`take`, `handleRejection`), and repeat until it is nil.
public struct ItemPaging {
    private let search: ItemSearch
    private let reader: ItemReader
    private let root: APIRoot
    private var pageSize: Int
    /// The page size of the last successful request.
    private var lastAcceptedSize: Int
    /// The largest page size that the server has not refused as invalid.
    private var largestSize: Int
    /// A page size that has shrunk doubles again after this many pages. The number grows whenever that fails.
    private var pagesBetweenGrowth = 1
    private var pagesSinceGrowth = 0
    /// Whether requests omit the STAC `query` and `fields` extensions, which some servers reject.
    private var isPlain = false
    /// Whether the server supports only `GET`.
    private var usesGET = false
    private var current: PageQuery
    /// Alternative requests for the same page, because `next` links are sometimes wrong.
    private var fallbacks: [PageQuery] = []
    /// Whether the current request comes from a `next` link.
    private var followsLink = false
    private var isFinished = false

    private var seenIDs: Set<String> = []
    /// The number of items that were ignored because they belong to another collection, by its name.
    public private(set) var otherCollections: [String: Int] = [:]
    /// The total number of matching items, as the first page reports it.
    private var reportedCount: Int?
    /// Whether any response so far had a `next` link.
    private var hasLinks = false
    /// The number of consecutive empty pages.
    private var emptyPages = 0
    /// The acquisition time of the last item that had a date.
    private var lastTime: Double?
    private var order = TimeOrder.unknown
    private enum TimeOrder { case unknown, newestFirst, oldestFirst, none }

    /// - Parameter root: the API's landing page.
    /// - Throws: `SceneError` for an invalid address.
    public init(_ search: ItemSearch, at root: String, reader: ItemReader) throws {
        self.root = try APIRoot(root)
        var reader = reader
        reader.root = self.root
        self.search = search
        self.reader = reader
        pageSize = search.pageSize
        lastAcceptedSize = search.pageSize
        largestSize = search.pageSize
        current = PageQuery(url: self.root.endpoint("/search"), body: search.members(isPlain: false))
    }

    /// The next request, or nil once all items have been received.
    public var request: PageRequest? { isFinished ? nil : current.request }

    /// Whether the server has sent a page of the present size, so that a failure is probably transient.
    public var isSizeProven: Bool { !seenIDs.isEmpty && pageSize == lastAcceptedSize }

    /// The number of items that the server reported but did not return.
    public var shortfall: Int { max(0, (reportedCount ?? 0) - seenIDs.count) }

    /// The number of items that are known to match. The server's count is too high if it ignores the cloud
    /// limit or the collections.
    public var matchCount: Int {
        let isCountTooHigh = isPlain && search.maxCloud != nil || !otherCollections.isEmpty
        return max(
            seenIDs.count - otherCollections.values.reduce(0, +), isCountTooHigh ? 0 : reportedCount ?? 0)
    }

    /// Whether `matchCount` is the server's count.
    public var isCounted: Bool { matchCount == reportedCount }

    // MARK: Responses

    /// Processes the response with a page, and returns its new items.
    ///
    /// - Throws: `SceneError` when it is not a list of items.
    public mutating func take(_ bytes: Data) throws -> ItemPage {
        let host = root.address.host ?? "the server"
        let json = try Json(stacResponse: bytes, called: "the response of \(host)")
        guard let features = json["features"]?.array else {
            throw SceneError(
                "the response of \(host) is not a list of items; check that the URL points to a STAC API")
        }
        if reportedCount == nil {
            reportedCount = (json["numberMatched"] ?? json["context"]?["matched"])?.number.map {
                Int(max(0, $0))
            }
        }
        lastAcceptedSize = pageSize
        let countBefore = seenIDs.count
        // A link may omit the search parameters, and then pages through the whole catalogue.
        let wanted = followsLink ? features.filter { search.fits($0) } : features
        let page = ItemPage(wanted.filter { isNew($0) && hasWantedCollection($0) }, reader)
        if countBefore == 0, !isPlain, page.startsWithUnusableItems {
            // The server may lack the asset keys or misread `fields`, so search again for complete items.
            restart()
            return ItemPage([], reader)
        }
        advance(json, count: features.count, isNew: seenIDs.count > countBefore)
        return page
    }

    /// Records an item's id, and returns whether no earlier page had the item.
    private mutating func isNew(_ feature: Json) -> Bool {
        let name = "\(feature["collection"]?.string ?? "")/\(feature["id"]?.string ?? "")"
        guard seenIDs.insert(name).inserted else { return false }
        let time = feature["properties"]?[first: "datetime", "start_datetime"]?.string
        if let seconds = time.flatMap(Timestamp.seconds) { updateOrder(seconds) }
        return true
    }

    private mutating func hasWantedCollection(_ feature: Json) -> Bool {
        guard let other = search.otherCollection(of: feature) else { return true }
        otherCollections[other, default: 0] += 1
        return false
    }

    private mutating func updateOrder(_ time: Double) {
        defer { lastTime = time }
        guard let last = lastTime else { return }
        switch order {
        case .unknown where time < last, .newestFirst where time <= last: order = .newestFirst
        case .unknown where time > last, .oldestFirst where time >= last: order = .oldestFirst
        case .unknown: break
        default: order = .none
        }
    }

    /// Chooses the next request after a page.
    private mutating func advance(_ json: Json, count: Int, isNew: Bool) {
        let previousRequest = request
        emptyPages = count == 0 ? emptyPages + 1 : 0
        let candidates = root.next(after: json, by: current)
        hasLinks = hasLinks || !candidates.isEmpty
        // Servers that filter after paging return empty pages, while others link to empty pages for ever.
        let shouldFollow = isNew || (1...2).contains(emptyPages) && seenIDs.count < reportedCount ?? .max
        if shouldFollow, let next = candidates.first {
            current = next
            fallbacks = Array(candidates.dropFirst())
            followsLink = true
            if next.body != nil || pageSize < search.pageSize { current.limit(to: pageSize) }
            if request != previousRequest { return growPage() }
        }
        // Some servers give no link to the last page, or none after a number of pages, or one that leads
        // back to the first.
        let mayHaveMore = reportedCount.map { seenIDs.count < $0 } ?? (isNew && isFull(count))
        guard mayHaveMore, continueByDate(), request != previousRequest else {
            isFinished = true
            return
        }
        growPage()
    }

    /// Enlarges the next page if a failure has reduced the size, because the failure may have passed.
    private mutating func growPage() {
        pagesSinceGrowth += 1
        guard pageSize < largestSize, pagesSinceGrowth >= pagesBetweenGrowth, !current.hasPageNumber else {
            return
        }
        pagesSinceGrowth = 0
        pageSize = min(2 * pageSize, largestSize)
        current.limit(to: pageSize)
    }

    /// Returns whether a page of `count` items seems full. A server may cap pages below the requested size,
    /// usually at a round number.
    private func isFull(_ count: Int) -> Bool {
        count >= pageSize || !hasLinks && count >= 10 && count.isMultiple(of: 10)
    }

    /// Requests the items that are older than the last one, or newer if the results are sorted oldest first.
    /// Returns false if the order or the date is unknown.
    private mutating func continueByDate() -> Bool {
        guard let last = lastTime else { return false }
        var rest = search
        switch order {
        case .newestFirst: rest.dates = DateRange(from: search.dates?.start, to: last.rounded(.up))
        case .oldestFirst: rest.dates = DateRange(from: last.rounded(.down), to: search.dates?.end)
        case .unknown, .none: return false
        }
        // The last item may lie outside the dates, and servers reject an interval that ends before it begins.
        guard rest.dates?.start ?? -.infinity <= rest.dates?.end ?? .infinity else { return false }
        requestFirstPage(for: rest)
        return true
    }

    /// Asks for the first page of a search.
    private mutating func requestFirstPage(for search: ItemSearch) {
        var search = search
        search.pageSize = pageSize
        current =
            usesGET
            ? getRequest(search)
            : PageQuery(url: root.endpoint("/search"), body: search.members(isPlain: isPlain))
        fallbacks = []
        followsLink = false
    }

    // MARK: Failures

    /// Page sizes that servers commonly accept, largest first.
    private static let fallbackPageSizes = [100, 50, 20, 10]

    /// Handles a failed request by choosing a smaller page or a simpler query.
    ///
    /// - Parameters:
    ///   - status: the HTTP status, or nil if the response timed out or was cut off.
    ///   - message: the server's error message.
    /// - Returns: false if no alternative request is left.
    public mutating func handleRejection(_ status: Int?, _ message: String = "") -> Bool {
        if pageSize > lastAcceptedSize, status != 429 {
            pagesBetweenGrowth *= 4
            pageSize = lastAcceptedSize
            current.limit(to: pageSize)
            return true
        }
        // Rephrasing the query does not help with 401, 407, 408, 425 and 429.
        let isBadRequest = status.map {
            $0 == 501 || (400..<500).contains($0) && ![401, 407, 408, 413, 425, 429].contains($0)
        }
        if isBadRequest == true, !fallbacks.isEmpty {
            current = fallbacks.removeFirst()
            if current.body != nil || pageSize < search.pageSize { current.limit(to: pageSize) }
            return true
        }
        let isSizeFixed = current.hasPageNumber
        switch status {
        case nil, 413, 500, 502, 504:
            guard pageSize <= 10 || isSizeFixed else {
                pageSize /= 2
                current.limit(to: pageSize)
                return true
            }
        case 503:
            // Servers behind a gateway also return 503 when a page takes too long.
            guard pageSize <= 50 || isSizeFixed else {
                pageSize = 50
                current.limit(to: pageSize)
                return true
            }
            return false
        default:
            guard isBadRequest == true else { return false }
            if seenIDs.isEmpty { return status != 403 && retryFirstPage(status, message.lowercased()) }
        }
        // After a broken link, the remaining items can still be requested by date.
        guard followsLink else { return false }
        pageSize = lastAcceptedSize
        return continueByDate()
    }

    /// Asks for the first page in another way.
    private mutating func retryFirstPage(_ status: Int?, _ message: String) -> Bool {
        let smaller = Self.fallbackPageSizes.first { $0 < pageSize }
        if let smaller, ["limit", "page size", "page_size", "pagesize"].contains(where: message.contains) {
            (pageSize, largestSize) = (smaller, smaller)
            current.limit(to: smaller)
            return true
        }
        if !isPlain, current.body != nil {
            restart()
            return true
        }
        if current.body != nil, [404, 405, 501].contains(status) {
            usesGET = true
            requestFirstPage(for: search)
            return true
        }
        // The server gave no usable reason, so try a smaller page.
        guard let smaller = smaller, smaller >= 20 else { return false }
        (pageSize, largestSize) = (smaller, smaller)
        current.limit(to: smaller)
        return true
    }

    /// Restarts the search without STAC API extensions.
    private mutating func restart() {
        isPlain = true
        seenIDs = []
        otherCollections = [:]
        reportedCount = nil
        lastTime = nil
        order = .unknown
        requestFirstPage(for: search)
    }

    /// Expresses a search as a `GET` request, which every STAC API supports.
    private func getRequest(_ search: ItemSearch) -> PageQuery {
        var items = [
            URLQueryItem(name: "bbox", value: search.area.numbers),
            URLQueryItem(name: "limit", value: "\(pageSize)"),
        ]
        if !search.collections.isEmpty {
            items.append(URLQueryItem(name: "collections", value: search.collections.joined(separator: ",")))
        }
        if let dates = search.dates {
            items.append(URLQueryItem(name: "datetime", value: dates.closedInterval))
        }
        var query = PageQuery(url: root.endpoint("/search"))
        query.url.queryItems = items
        return query
    }
}
