public import Mosaic

/// Says which nodes can read the scenes of a plan from their own disks. It rests on samples and only guides
/// the scheduling: a worker still checks each file that it opens.
public struct InputPlaces: Codable, Sendable {
    /// The scenes of one provider that the same nodes can read.
    public struct Place: Codable, Sendable {
        public let provider: UInt64
        /// Does not include the provider.
        public var readers: [UInt64]
        /// A node that was not asked looks for these files.
        public var samples: [SourceFile]
    }

    /// The scenes of a provider from one address up to that of its next range.
    private struct AddressRange: Codable {
        let first: String
        let place: Int
    }

    private static let rangesPerProvider = 16
    public var places: [Place] = []
    /// The keys are the providers, as text so that JSON has them in a fixed order.
    private var ranges: [String: [AddressRange]] = [:]

    /// Sorts each provider's scenes by address, cuts them into ranges, and samples both ends of each.
    ///
    /// - Parameter readers: returns, for each file, the nodes that have it.
    public init(of content: JobContent, readers: ([SourceFile]) -> [Set<UInt64>]) {
        let provided = Dictionary(grouping: content.plan.scenes.compactMap(Self.file)) {
            content.owner(of: $0.address)
        }
        let ends = provided.keys.compactMap(\.self).sorted().flatMap { provider in
            let files = provided[provider, default: []].sorted { $0.address < $1.address }
            let size = (files.count + Self.rangesPerProvider - 1) / Self.rangesPerProvider
            return stride(from: 0, to: files.count, by: size).map {
                (provider: provider, first: files[$0], last: files[min($0 + size, files.count) - 1])
            }
        }
        let found = ends.isEmpty ? [] : readers(ends.flatMap { [$0.first, $0.last] })
        for (number, (provider, first, last)) in ends.enumerated() {
            let both = found[2 * number].intersection(found[2 * number + 1]).subtracting([provider]).sorted()
            let place = places.firstIndex { $0.provider == provider && $0.readers == both } ?? places.count
            if place == places.count {
                places.append(Place(provider: provider, readers: both, samples: [first, last]))
            }
            places[place].samples[1] = last
            if ranges["\(provider)"]?.last?.place != place {
                ranges["\(provider)", default: []].append(AddressRange(first: first.address, place: place))
            }
        }
    }

    /// Returns the number of each scene's place, or nil for a scene at a server.
    func numbers(in content: JobContent) -> [Int?] {
        content.plan.scenes.map { scene in
            guard let address = Self.file(of: scene)?.address, let provider = content.owner(of: address)
            else {
                return nil
            }
            return ranges["\(provider)"]?.last { $0.first <= address }?.place
        }
    }

    private static func file(of scene: Scene) -> SourceFile? {
        scene.bands.min { $0.key < $1.key }?.value.file
    }
}
