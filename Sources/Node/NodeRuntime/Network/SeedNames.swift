import Cluster

/// Resolves seed host names that have several addresses, such as a headless Kubernetes service. Connecting to
/// the name alone reaches an arbitrary node, possibly the caller itself.
struct SeedNames: Sendable {
    /// The interval between DNS lookups.
    static let pause = Duration.seconds(5)
    /// The limit of addresses per name. All nodes choose the same ones, so that they find each other.
    static let maxAddresses = 8

    private let seeds: [Address]
    /// The latest addresses of each name.
    private var last: [Address: [Address]] = [:]
    /// The names that had several addresses of one family or changed, so that each address is dialled.
    private var expanded: Set<Address> = []

    init(_ seeds: [Address]) { self.seeds = seeds }

    /// The addresses to dial beside the seeds themselves.
    ///
    /// - Parameter lookUp: all addresses of a seed, in order; none when the name server fails.
    mutating func found(_ lookUp: (Address) -> [Address] = { Port($0).addresses }) -> [Address] {
        for seed in seeds {
            let resolved = lookUp(seed)
            guard !resolved.isEmpty else { continue }
            let ipv4 = resolved.filter { !$0.text.hasPrefix("[") }
            let family = ipv4.isEmpty ? resolved : ipv4
            if family.count > 1 || last[seed].map({ $0 != family }) == true { expanded.insert(seed) }
            last[seed] = family
        }
        return seeds.filter(expanded.contains).flatMap { last[$0, default: []].prefix(Self.maxAddresses) }
    }
}
