public import Basics
import Plans
public import Products
public import Requests

// Lets a `CompactList` store scenes and related types as a shared template and one row of bytes each. `move`
// transfers a field to or from that row. Each conformance lists the fields that differ between the scenes of
// one product.

extension Scene: CompactElement {
    package mutating func moveVaryingFields(_ coder: inout FieldCoder) {
        moveNamesAndDates(&coder)
        var movedBands = bands
        for name in movedBands.keys.sorted() { movedBands[name]?.move(&coder) }
        bands = movedBands
        classification?.move(&coder)
        // These come last, where a release that does not know them ignores them.
        coder.move(&itemProperties)
        coder.move(time: &firstObserved)
        coder.move(time: &lastObserved)
    }

    fileprivate mutating func moveNamesAndDates(_ coder: inout FieldCoder) {
        coder.move(&id)
        coder.move(time: &acquired)
        coder.move(time: &until)
        coder.move(&cloudCover)
        coder.move(&tile)
        coder.move(&datatake)
        coder.move(&warnings)
    }
}

extension CompactList<Scene> {
    /// Decodes only names and dates; the bands of a scene are decoded on their first use. Invalid bands are
    /// replaced by those of the template, which match no task's key (the hash of its inputs). Returns nil if
    /// the list is damaged.
    package func deferredScenes() -> [Scene]? {
        var scenes: [Scene] = []
        scenes.reserveCapacity(count)
        for index in 0..<count {
            guard var scene = element(index, by: { $0.moveNamesAndDates(&$1) }) else { return nil }
            if scene.itemProperties != nil || scene.firstObserved != nil {
                let whole = element(index)
                scene.itemProperties = whole?.itemProperties
                (scene.firstObserved, scene.lastObserved) = (whole?.firstObserved, whole?.lastObserved)
            }
            scene.deferBands { [outline = scene] in
                guard let whole = element(index), (try? MosaicPlan.checkBands(of: whole)) != nil else {
                    return outline
                }
                return whole
            }
            scenes.append(scene)
        }
        return scenes
    }
}

extension Band {
    fileprivate mutating func move(_ coder: inout FieldCoder) {
        file.move(&coder)
        coder.move(&number)
        coder.move(&grid.originX)
        coder.move(&grid.originY)
        coder.move(&grid.columns)
        coder.move(&grid.rows)
        for index in nodata.companions.indices { nodata.companions[index].move(&coder) }
        for index in parts?.indices ?? 0..<0 { parts?[index].move(&coder) }
    }
}

extension SourceFile {
    fileprivate mutating func move(_ coder: inout FieldCoder) {
        coder.move(&address, leaving: Self.root)
        coder.move(&size)
        coder.move(&version)
        coder.move(&beginning)
    }

    /// Returns an address up to its host or bucket, or `/` for a path.
    private static func root(of address: String) -> String {
        guard Location(address).isVirtual else { return "/" }
        var slashes = address.containsBytes(of: "://") ? 5 : 3
        let root = address.utf8.prefix { byte in
            if byte == UInt8(ascii: "/") { slashes -= 1 }
            return slashes > 0
        }
        return String(decoding: root, as: UTF8.self) + "/"
    }
}

extension Bounds: CompactElement {
    package mutating func moveVaryingFields(_ coder: inout FieldCoder) {
        coder.move(&left)
        coder.move(&bottom)
        coder.move(&right)
        coder.move(&top)
    }
}

extension FoundScene: CompactElement {
    package mutating func moveVaryingFields(_ coder: inout FieldCoder) {
        coder.move(&id)
        coder.move(&cloudCover)
        coder.move(&tile)
        coder.move(&datatake)
        coder.move(&strip)
        coder.move(&generated)
        coder.move(&address)
        if var text = datetime?.text {
            coder.move(&text) { _ in "2000-01-01T00:00:00Z" }
            datetime = SceneTime(text)
        }
        if var rings = footprint?.rings {
            for ring in rings.indices { for index in rings[ring].indices { coder.move(&rings[ring][index]) } }
            footprint?.rings = rings
        }
        for name in bands.keys.sorted() { bands[name]?.move(&coder) }
        coder.move(&itemProperties)
    }
}

extension FoundBand {
    fileprivate mutating func move(_ coder: inout FieldCoder) { coder.move(&href) }
}

extension SceneDraft: CompactElement {
    private static let noFiles = SceneFiles()

    package mutating func moveVaryingFields(_ coder: inout FieldCoder) {
        files = Self.noFiles
        coder.move(&address)
        coder.move(&whole)
        coder.move(&warnings)
        coder.move(&about.id)
        coder.move(time: &about.acquired)
        coder.move(time: &about.until)
        coder.move(&about.cloudCover)
        coder.move(&about.tile)
        coder.move(&about.datatake)
        coder.move(&about.strip)
        coder.move(&about.generated)
        for name in sources.keys.sorted() { sources[name]?.move(&coder) }
        for index in moreMasks.indices { moreMasks[index].move(&coder) }
        for index in parts.indices { parts[index].moveVaryingFields(&coder) }
        coder.move(time: &about.firstObserved)
        coder.move(time: &about.lastObserved)
    }

    /// Returns the draft with `files` attached, which is not part of its encoded form.
    func reading(_ files: SceneFiles) -> SceneDraft {
        var draft = self
        draft.files = files
        draft.parts = parts.map { $0.reading(files) }
        return draft
    }

    /// The addresses of all its bands and masks.
    var addresses: [String] { (sources.values + moreMasks).map(\.address) + parts.flatMap(\.addresses) }
}

extension SceneDraft.Source {
    fileprivate mutating func move(_ coder: inout FieldCoder) {
        coder.move(&address)
        coder.move(&number)
    }
}

extension Product: Codable {
    /// Reads the name of a built-in product, or the text of a profile.
    public init(from decoder: any Decoder) throws { try self.init(requested: String(from: decoder)) }

    public func encode(to encoder: any Encoder) throws { try (isBuiltIn ? name : text).encode(to: encoder) }
}
