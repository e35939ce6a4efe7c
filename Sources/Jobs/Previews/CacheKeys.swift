import Basics
import Engine
import Plans
import Requests

/// All that decides the results of a catalogue search, except the names in the formulas.
struct SearchKey: Hashable, Sendable {
    private let query: SceneQuery?
    private let area: Area
    private let bands: Set<String>
    private let filter, product, maskFile: String?
    private let bandNumbers: [String: Int]
    private let hasMask, needsAllBands: Bool
    private let sortsByCloud: Bool
    private let datesOfFormulas: DateRange?

    init(_ request: MosaicRequest, in area: Area, bands: Set<String>) throws {
        query = request.search
        self.area = area
        self.bands = bands
        filter = request.filter
        product = request.product
        maskFile = request.maskFile
        bandNumbers = request.bands
        hasMask = request.mask != .none
        needsAllBands = try request.hasUnresolvedArguments()
        sortsByCloud = request.select == .leastCloud
        datesOfFormulas = try query?.datetime == nil ? request.timeline().span : nil
    }
}

/// The results of a search, and the names for which it took assets, such as an `ndvi` that items may store.
struct KnownSearch: Sendable {
    let result: SearchedRequest
    let names: Set<String>

    /// Whether a search with other names would have the same results.
    func serves(_ other: Set<String>) -> Bool {
        let unused = names.subtracting(other)
        return other.isSubset(of: names)
            && (result.request.found ?? []).allSatisfy { unused.isDisjoint(with: $0.bands.keys) }
    }
}

/// All that decides the values of a preview. The plan has the version of each file.
struct RasterKey: Hashable, Sendable {
    let plan: MosaicPlan
    let layer: Int
    let window: PixelWindow
}
