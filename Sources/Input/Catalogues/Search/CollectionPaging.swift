import Basics
public import Foundation
public import Products

/// Pages through the collections of a STAC API. It does no I/O: the caller sends each `request`, and reports
/// the response.
public struct CollectionPaging {
    /// The collections received so far, in order.
    public private(set) var collections: [SceneCollection] = []
    /// The identifiers of `collections`.
    public var names: [String] { collections.map(\.id) }

    private let root: APIRoot
    private let service: String
    private var current: PageQuery?
    private var fallbacks: [PageQuery] = []
    private var pages = 0

    /// More pages than this are taken for a cycle of links.
    private static let maxPages = 100
    /// The page sizes to try in turn. nil uses the server's default.
    private var sizes: [Int?] = [1000, 100, nil]

    /// - Parameters:
    ///   - root: the API's landing page.
    ///   - service: the service's name in messages.
    /// - Throws: `SceneError` for an invalid address.
    public init(at root: String, of service: String) throws {
        self.root = try APIRoot(root)
        self.service = service
        startWithNextPageSize()
    }

    private mutating func startWithNextPageSize() {
        current = PageQuery(url: root.endpoint("/collections"))
        if let size = sizes.removeFirst() { current?.limit(to: size) }
    }

    /// The next request, or nil once all names have been received.
    public var request: PageRequest? { current?.request }

    /// Processes the response with a page.
    ///
    /// - Throws: `SceneError` when it is not a list of collections.
    public mutating func take(_ bytes: Data) throws {
        let json = try Json(stacResponse: bytes, called: "the collections of \(service)")
        guard let page = json["collections"]?.array else {
            throw SceneError(
                "\(service.onOneLine) has no list of collections; check that the URL points to a STAC API")
        }
        let known = Set(names)
        let new = page.compactMap { SceneCollection($0) }.filter { !known.contains($0.id) }
        collections += new
        pages += 1
        let candidates = current.map { root.next(after: json, by: $0) } ?? []
        current = new.isEmpty || pages == Self.maxPages ? nil : candidates.first
        fallbacks = Array(candidates.dropFirst())
    }

    /// Handles a rejection of the current request.
    ///
    /// - Returns: false if no alternative is left and no page was received. Earlier pages remain valid.
    public mutating func handleRejection() -> Bool {
        if !fallbacks.isEmpty {
            current = fallbacks.removeFirst()
        } else if pages == 0, !sizes.isEmpty {
            startWithNextPageSize()
        } else {
            current = nil
            return pages > 0
        }
        return true
    }
}
