import Basics
import Products
public import Requests
public import Scenes

/// Holds the new items on one page of STAC search results. Converting them to scenes takes longer than
/// fetching them, so it can run while the next page is downloaded.
public struct ItemPage: Sendable {
    private let features: [Json]
    private let reader: ItemReader

    init(_ features: [Json], _ reader: ItemReader) {
        self.features = features
        self.reader = reader
    }

    /// The result of converting the items.
    public struct Contents: Sendable {
        public var scenes: [FoundScene] = []
        /// A message for each unusable item, such as `"S2A_…" has no red`.
        public var leftOut: [String] = []
        /// The filtered properties of the items that the filter rejected.
        public var rejected: [[String: ItemFilter.Value]] = []
        /// All properties of the accepted items, if the reader keeps them.
        public var properties: [[String: ItemFilter.Value]] = []

        /// Creates an empty result.
        public init() {}
    }

    /// Reads the items.
    public func read() -> Contents {
        features.reduce(into: Contents()) { contents, feature in
            if let filter = reader.readOptions.filter {
                let properties = StacItem.properties(of: feature, filter.names)
                guard filter.holds(for: properties) == true else {
                    return contents.rejected.append(properties)
                }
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

    /// Whether the first item has no properties, or the first three yield no scene and one is unusable.
    var startsWithUnusableItems: Bool {
        if let item = features.first, item["properties"]?.fields?.isEmpty != false { return true }
        let first = ItemPage(Array(features.prefix(3)), reader).read()
        return first.scenes.isEmpty && !first.leftOut.isEmpty
    }
}

extension ItemReader.LeftOut: CustomStringConvertible {
    package var description: String { "\(id) \(reason)" }
}
