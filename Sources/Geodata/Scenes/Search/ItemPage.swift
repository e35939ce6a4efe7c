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

        /// Nothing.
        public init() {}
    }

    /// Reads the items.
    public func read() -> Contents {
        features.reduce(into: Contents()) { contents, feature in
            do {
                contents.scenes.append(try reader.scene(feature))
            } catch {
                contents.leftOut.append("\(error)")
            }
        }
    }

    /// Whether there are items, and the first ones are of no use.
    var givesNothing: Bool {
        !features.isEmpty && ItemPage(Array(features.prefix(3)), reader).read().scenes.isEmpty
    }
}

extension ItemReader.LeftOut: CustomStringConvertible {
    var description: String { "\(id) \(reason)" }
}
