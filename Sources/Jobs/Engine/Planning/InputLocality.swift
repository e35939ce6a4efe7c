import Plans
public import Requests

/// Records which nodes can read a plan's scenes from their local disks. It is based on sample files and only
/// guides scheduling: a worker still checks each file that it opens.
public struct InputLocality: Codable, Sendable {
    /// A group of scenes that one node, their provider, serves and that the same nodes can read locally.
    public struct SceneGroup: Codable, Sendable {
        public let provider: UInt64
        /// The other nodes that can read the scenes locally.
        public var readers: [UInt64]
        /// The files with which a node that was not queried during planning tests its own access.
        public var samples: [SourceFile]
    }

    /// A run of a provider's scenes, sorted by path, that ends where the next range begins.
    private struct AddressRange: Codable {
        let first: String
        let group: Int

        private enum CodingKeys: String, CodingKey {
            case first
            case group = "place"
        }
    }

    private enum CodingKeys: String, CodingKey {
        case groups = "places"
        case ranges
    }

    private static let rangesPerProvider = 16
    public var groups: [SceneGroup] = []
    /// The keys are the providers, as text so that JSON has them in a fixed order.
    private var ranges: [String: [AddressRange]] = [:]

    /// Sorts each provider's scenes by address, cuts them into ranges, and samples both ends of each.
    ///
    /// - Parameter readers: returns, for each file, the nodes that have it.
    public init(of content: JobContent, readers: ([SourceFile]) -> [Set<UInt64>]) {
        let provided = Dictionary(grouping: content.plan.scenes.compactMap(Self.file)) {
            content.provider(of: $0.address)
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
            let group = groups.firstIndex { $0.provider == provider && $0.readers == both } ?? groups.count
            if group == groups.count {
                groups.append(SceneGroup(provider: provider, readers: both, samples: [first, last]))
            }
            groups[group].samples[1] = last
            if ranges["\(provider)"]?.last?.group != group {
                ranges["\(provider)", default: []].append(AddressRange(first: first.address, group: group))
            }
        }
    }

    /// Returns the index of each scene's group, or nil for a scene on a server.
    func numbers(in content: JobContent) -> [Int?] {
        content.plan.scenes.map { scene in
            guard let address = Self.file(of: scene)?.address, let provider = content.provider(of: address)
            else {
                return nil
            }
            return ranges["\(provider)"]?.last { $0.first <= address }?.group
        }
    }

    private static func file(of scene: Scene) -> SourceFile? {
        scene.bands.min { $0.key < $1.key }?.value.file
    }
}
