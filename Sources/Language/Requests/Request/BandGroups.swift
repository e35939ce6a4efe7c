/// Divides the bands of a job into the groups that one scene must have together. In
/// `median(ndvi) + mean(vv)`, red and nir are one group and vv is another, so their dates may differ.
public struct BandGroups: Codable, Sendable {
    private static let radar: Set = ["vv", "vh", "hh", "hv"]

    /// The groups share no band.
    public private(set) var groups: [Set<String>] = []

    /// - Throws: `RequestError` for a formula that cannot be read.
    public init(_ request: MosaicRequest) throws {
        let needed = try request.neededBands()
        // A pixel filter, an index that ranks scenes (as in `max:ndvi`) or a medoid applies to all outputs of
        // a scene at once.
        guard request.condition == nil, request.select.guide == nil, request.select != .medoid else {
            groups = [needed]
            return
        }
        // An optical scene that lacks one of its bands is incomplete.
        link(needed.intersection(BandName.common))
        for layer in try OutputLayer.resolve(request) {
            if let formula = layer.formula.overTime { link(formula) } else { link(Set(layer.bands)) }
        }
        groups.sort { $0.min() ?? "" < $1.min() ?? "" }
    }

    /// All bands of the job.
    public var all: Set<String> { Set(groups.joined()) }

    /// Whether radar bands form a separate group, to which the optical cloud mask must not apply.
    public var separatesRadar: Bool {
        groups.count > 1 && groups.contains { $0.isSubset(of: Self.radar) } && !all.isSubset(of: Self.radar)
    }

    /// Returns the bands that a scene needs if it has these. A scene with none of them needs all.
    public func required(of bands: Set<String>) -> Set<String> {
        let touched = groups.filter { !$0.isDisjoint(with: bands) }
        return touched.isEmpty ? all : Set(touched.joined())
    }

    private mutating func link(_ formula: TimeFormula) {
        var series: [Set<String>] = []
        for node in formula.nodes {
            var bands = Set(node.operands.flatMap { series[$0] })
            if case .input(let input) = node.operation { bands = Set(input.formula.bands) }
            if case .apply(let step) = node.operation, step.isDate { bands = [] }
            link(bands)
            series.append(node.reducedRows == nil ? bands : [])
        }
    }

    private mutating func link(_ bands: Set<String>) {
        guard !bands.isEmpty else { return }
        let joined = groups.filter { !$0.isDisjoint(with: bands) }.reduce(bands) { $0.union($1) }
        groups = groups.filter { $0.isDisjoint(with: bands) } + [joined]
    }
}
