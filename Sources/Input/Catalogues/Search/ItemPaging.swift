public import Foundation
import Mosaic

/// Asks for all items of one search, page by page, also where a server loses its way. Pure: send `request`,
/// hand over what came with `take` or `refused`, and go on until there is no request.
public struct ItemPaging {
    private let search: ItemSearch
    private let reader: ItemReader
    private let root: APIRoot
    private var pageSize: Int
    /// That of the last page that came.
    private var goodSize: Int
    private var isPlain = false
    /// Whether the server knows `GET` alone.
    private var isQuery = false
    /// How the current page is asked for.
    private var way: PageWay
    /// Others that may give the same page: what a link means is not always what it says.
    private var spares: [PageWay] = []
    private var isLinked = false
    private var isOver = false

    private var seen: Set<String> = []
    /// How many items there are, as the first page says.
    private var matched: Int?
    /// Whether there ever was a link to another page.
    private var hasLinks = false
    /// Pages without an item since the last one with some.
    private var emptyPages = 0
    /// The time of the last item that had one.
    private var lastTime: Double?
    private var order = TimeOrder.unknown
    private enum TimeOrder { case unknown, newestFirst, oldestFirst, none }

    /// - Parameter root: the API's landing page.
    /// - Throws: `SceneError` for an address that is none.
    public init(_ search: ItemSearch, at root: String, reader: ItemReader) throws {
        self.root = try APIRoot(root)
        var (reader, search) = (reader, search)
        search.properties = reader.keepsProperties ? nil : reader.wishes.filter?.names ?? []
        reader.root = self.root
        (self.search, self.reader) = (search, reader)
        (pageSize, goodSize) = (search.pageSize, search.pageSize)
        way = PageWay(url: self.root.place("/search"), body: search.members(isPlain: false))
    }

    /// The next request; nil when all items are there.
    public var request: PageRequest? { isOver ? nil : way.request }

    /// Items that the server counted and did not give.
    public var shortfall: Int { max(0, (matched ?? 0) - seen.count) }

    // MARK: What came

    /// Takes a page.
    ///
    /// - Throws: `SceneError` when it is no list of items.
    public mutating func take(_ bytes: Data) throws -> ItemPage {
        let host = root.address.host ?? "the server"
        let json = try Json(
            parsing: Array(bytes), called: "the response of \(host)",
            remedy: "check that the address is that of a STAC API")
        guard let features = json["features"]?.array else {
            throw SceneError(
                "the response of \(host) is not a list of items; check that the address is that of a "
                    + "STAC API")
        }
        if matched == nil {
            matched = (json["numberMatched"] ?? json["context"]?["matched"])?.number.map { Int(max(0, $0)) }
        }
        goodSize = pageSize
        let known = seen.count
        // A link may have lost the search, and then leads through all that the server has.
        let wanted = isLinked ? features.filter { search.fits($0) } : features
        let page = ItemPage(wanted.filter { isNew($0) }, reader)
        if known == 0, !isPlain, page.givesNothing {
            // The assets have other names than those that were asked for.
            restart()
            return ItemPage([], reader)
        }
        advance(json, count: features.count, isNew: seen.count > known)
        return page
    }

    /// Whether an item was on no page before.
    private mutating func isNew(_ feature: Json) -> Bool {
        let name = "\(feature["collection"]?.string ?? "")/\(feature["id"]?.string ?? "")"
        guard seen.insert(name).inserted else { return false }
        let time = feature["properties"]?[first: "datetime", "start_datetime"]?.string
        if let seconds = time.flatMap(Timestamp.seconds) { note(seconds) }
        return true
    }

    private mutating func note(_ time: Double) {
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
        let before = request
        emptyPages = count == 0 ? emptyPages + 1 : 0
        let ways = root.next(after: json, by: way)
        hasLinks = hasLinks || !ways.isEmpty
        // Who filters after paging gives pages without items, and others link to them for ever.
        let isWorthIt = isNew || (1...2).contains(emptyPages) && seen.count < matched ?? .max
        if isWorthIt, let next = ways.first {
            (way, spares, isLinked) = (next, Array(ways.dropFirst()), true)
            if next.body != nil || pageSize < search.pageSize { way.limit(to: pageSize) }
            if request != before { return }
        }
        // Some servers give no link to the last page, or none after a number of pages, or one that leads
        // back to the first.
        let mayHaveMore = matched.map { seen.count < $0 } ?? (isNew && isFull(count))
        guard mayHaveMore, continueByDate(), request != before else {
            isOver = true
            return
        }
    }

    /// Whether a page has as many items as the server gives: that may be fewer than were asked for, and is a
    /// round number then.
    private func isFull(_ count: Int) -> Bool {
        count >= pageSize || !hasLinks && count >= 10 && count.isMultiple(of: 10)
    }

    /// Asks for what is older than the last item, or newer, as the order is.
    private mutating func continueByDate() -> Bool {
        guard let last = lastTime else { return false }
        var rest = search
        switch order {
        case .newestFirst: rest.dates = DateRange(from: search.dates?.start, to: last.rounded(.up))
        case .oldestFirst: rest.dates = DateRange(from: last.rounded(.down), to: search.dates?.end)
        case .unknown, .none: return false
        }
        ask(for: rest)
        return true
    }

    /// Asks for the first page of a search.
    private mutating func ask(for search: ItemSearch) {
        var search = search
        search.pageSize = pageSize
        way =
            isQuery
            ? byQuery(search)
            : PageWay(url: root.place("/search"), body: search.members(isPlain: isPlain))
        (spares, isLinked) = ([], false)
    }

    // MARK: What did not

    /// Pages that every server gives, the larger ones first.
    private static let modestPages = [100, 50, 20, 10]

    /// Takes a refusal: asks for less, or in plainer words.
    ///
    /// - Parameters:
    ///   - status: of HTTP; nil when the answer took too long or broke off.
    ///   - words: what the server said.
    /// - Returns: false when the same request would be all that is left.
    public mutating func refused(_ status: Int?, _ words: String = "") -> Bool {
        // What 401, 407, 408, 425 and 429 say is no matter of words.
        let isDisliked = status.map {
            $0 == 501 || (400..<500).contains($0) && ![401, 407, 408, 413, 425, 429].contains($0)
        }
        if isDisliked == true, !spares.isEmpty {
            way = spares.removeFirst()
            if way.body != nil || pageSize < search.pageSize { way.limit(to: pageSize) }
            return true
        }
        switch status {
        case nil, 413, 500, 502, 504:
            guard pageSize <= 10 else {
                pageSize /= 2
                way.limit(to: pageSize)
                return true
            }
        case 503:
            // Servers behind a gateway say so, too, when a page takes too long.
            guard pageSize <= 50 else {
                pageSize = 50
                way.limit(to: pageSize)
                return true
            }
            return false
        default:
            guard isDisliked == true else { return false }
            if seen.isEmpty { return status != 403 && beginOtherwise(status, words.lowercased()) }
        }
        // A link that leads nowhere is no reason to lose what lies behind it.
        guard isLinked else { return false }
        pageSize = goodSize
        return continueByDate()
    }

    /// Asks for the first page in another way.
    private mutating func beginOtherwise(_ status: Int?, _ words: String) -> Bool {
        let smaller = Self.modestPages.first { $0 < pageSize }
        if let smaller, ["limit", "page size", "page_size", "pagesize"].contains(where: words.contains) {
            pageSize = smaller
            way.limit(to: smaller)
            return true
        }
        if !isPlain, way.body != nil {
            restart()
            return true
        }
        if way.body != nil, [404, 405, 501].contains(status) {
            isQuery = true
            ask(for: search)
            return true
        }
        // It does not say what it minds.
        guard let smaller = smaller, smaller >= 20 else { return false }
        pageSize = smaller
        way.limit(to: smaller)
        return true
    }

    /// From the beginning, without extensions.
    private mutating func restart() {
        isPlain = true
        (seen, matched, lastTime, order) = ([], nil, nil, .unknown)
        ask(for: search)
    }

    /// A search as a `GET`, which every STAC API knows.
    private func byQuery(_ search: ItemSearch) -> PageWay {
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
        var way = PageWay(url: root.place("/search"))
        way.url.queryItems = items
        return way
    }
}
