public import Mosaic

/// The items of a page that were on none before it. Reading them takes longer than fetching them, and may
/// happen while the next page is on its way.
public struct ItemPage: Sendable {
    private let features: [Json]
    private let reader: ItemReader

    init(_ features: [Json], _ reader: ItemReader) { (self.features, self.reader) = (features, reader) }

    /// What the items give.
    public struct Contents: Sendable {
        public var scenes: [FoundScene] = []
        /// Items that give no scene, each with the reason: `"S2A_…" has no red`.
        public var leftOut: [String] = []
        /// What the items that the filter rejects have in its properties.
        public var rejected: [[String: ItemFilter.Value]] = []
        /// Those of the scenes' items, where the reader keeps them.
        public var properties: [[String: ItemFilter.Value]] = []

        /// Nothing.
        public init() {}
    }

    /// Reads the items.
    public func read() -> Contents {
        features.reduce(into: Contents()) { contents, feature in
            if let filter = reader.wishes.filter {
                let own = StacItem.properties(of: feature, filter.names)
                guard filter.holds(for: own) == true else { return contents.rejected.append(own) }
            }
            do {
                contents.scenes.append(try reader.scene(feature))
                if reader.keepsProperties {
                    contents.properties.append(StacItem.properties(of: feature, nil))
                }
            } catch {
                contents.leftOut.append("\(error)")
            }
        }
    }

    /// Whether there are items, and the first ones are of no use.
    var givesNothing: Bool {
        let first = ItemPage(Array(features.prefix(3)), reader).read()
        return first.scenes.isEmpty && !first.leftOut.isEmpty
    }
}

extension ItemReader.LeftOut: CustomStringConvertible {
    var description: String { "\(id) \(reason)" }
}
