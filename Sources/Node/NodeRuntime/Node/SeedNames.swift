import Cluster

/// Finds the nodes behind seeds whose name stands for several, as a headless service of Kubernetes does. A
/// dial of such a name reaches whoever answers first, which may be the caller itself (Members.md, Addresses).
struct SeedNames: Sendable {
    /// Names are looked up again after so long.
    static let pause = Duration.seconds(5)
    /// Addresses that are taken of one name. All nodes take the same ones, and meet there.
    static let maxAddresses = 8

    private let seeds: [Address]
    /// What each name gave last.
    private var last: [Address: [Address]] = [:]
    /// Names that had several addresses of one family, or moved: the dial of the name does not do for them.
    private var wide: Set<Address> = []

    init(_ seeds: [Address]) { self.seeds = seeds }

    /// The addresses to dial beside the seeds themselves.
    ///
    /// - Parameter lookUp: all addresses of a seed, in order; none when the name server fails.
    mutating func found(_ lookUp: (Address) -> [Address] = { Port($0).addresses }) -> [Address] {
        for seed in seeds {
            let now = lookUp(seed)
            guard !now.isEmpty else { continue }
            let short = now.filter { !$0.text.hasPrefix("[") }
            let family = short.isEmpty ? now : short
            if family.count > 1 || last[seed].map({ $0 != family }) == true { wide.insert(seed) }
            last[seed] = family
        }
        return seeds.filter(wide.contains).flatMap { last[$0, default: []].prefix(Self.maxAddresses) }
    }
}
