public import Foundation
import Mosaic
import Raster

/// Asks for the names of all collections of a STAC API, page by page. Pure, as `ItemPaging` is.
public struct CollectionPaging {
    /// Those that came so far, in their order.
    public private(set) var names: [String] = []

    private let root: APIRoot
    private let service: String
    private var way: PageWay?
    private var spares: [PageWay] = []
    private var pages = 0

    /// Pages that are asked for, at most: who links to more of them goes round in a circle.
    private static let maxPages = 100
    /// Sizes of the first page, the last one being the server's own.
    private var sizes: [Int?] = [1000, 100, nil]

    /// - Parameters:
    ///   - root: the API's landing page.
    ///   - service: what messages call it.
    /// - Throws: `SceneError` for an address that is none.
    public init(at root: String, of service: String) throws {
        (self.root, self.service) = (try APIRoot(root), service)
        begin()
    }

    private mutating func begin() {
        way = PageWay(url: root.place("/collections"))
        if let size = sizes.removeFirst() { way?.limit(to: size) }
    }

    /// The next request; nil when all names are there.
    public var request: PageRequest? { way?.request }

    /// Takes a page.
    ///
    /// - Throws: `SceneError` when it is no list of collections.
    public mutating func take(_ bytes: Data) throws {
        let json = try Json(
            parsing: Array(bytes), called: "the collections of \(service)",
            remedy: "check that the address is that of a STAC API")
        guard let collections = json["collections"]?.array else {
            throw SceneError(
                "\(service.onOneLine) has no list of collections; check that the address is that of a STAC "
                    + "API")
        }
        let known = Set(names)
        let new = collections.compactMap { $0["id"]?.string }.filter { !known.contains($0) }
        names += new
        pages += 1
        let ways = way.map { root.next(after: json, by: $0) } ?? []
        way = new.isEmpty || pages == Self.maxPages ? nil : ways.first
        spares = Array(ways.dropFirst())
    }

    /// Takes a refusal of the current page.
    ///
    /// - Returns: false when there is no other way to ask for it. Names of earlier pages are good all the
    ///   same.
    public mutating func refused() -> Bool {
        if !spares.isEmpty {
            way = spares.removeFirst()
        } else if pages == 0, !sizes.isEmpty {
            begin()
        } else {
            way = nil
            return pages > 0
        }
        return true
    }
}
