public import Mosaic
import Raster

/// What a series is, as `arbutus inspect` shows it. It comes from the same readers as a plan.
public struct SeriesDescription: Encodable, Sendable {
    /// One band of one product.
    public struct Band: Encodable, Sendable {
        /// What formulas may call it, as they write it; the usual name first.
        public let names: [String]
        /// How many scenes have it.
        public let scenes: Int
        public var type: SampleType?
        public var facts: BandDescription?
        /// The lowest and the highest value of a sample; nil where it has none.
        public var sample: ValueRange?
        /// Why it cannot be read.
        public var problem: String?
    }

    /// When its scenes are.
    public struct Dates: Encodable, Sendable {
        /// As RFC 3339 writes them: the beginning of the first and of the last.
        public let first: String
        public let last: String
        public let count: Int
        /// The end of the last, where it is a period.
        public let until: String?
        /// The median of the days between them.
        public let days: Double?
        public let origins: [FactOrigin]
    }

    public var scenes = 0
    public var products: [SceneReading] = []
    public var bands: [Band] = []
    public var dates: Dates?
    /// The scenes without a date.
    public var undated: [String] = []
    /// Those of the bands that were sampled.
    public var grids: [Grid] = []
    /// What the properties that differ between its items have.
    public var properties: [String: String] = [:]
    public var warnings: [String] = []
    /// An output that its scenes can give.
    public var index: String?
    /// The addresses whose scenes cannot.
    public var lacking: [String] = []
    /// A command that makes it.
    public var command: String?
    /// All this for people.
    public var text = ""

    /// Takes down the properties that differ between some items.
    public mutating func compare(_ items: [[String: ItemFilter.Value]]) {
        for name in Set(items.flatMap(\.keys)) where Set(items.map { $0[name] }).count > 1 {
            // Dates and grids have their own lines.
            guard !name.hasSuffix("datetime"), !name.hasPrefix("proj:") else { continue }
            properties[name] = ItemFilter.Value.summary(of: items.compactMap { $0[name] })
        }
    }
}

extension SceneResolver {
    /// Bands whose pixels are sampled, at most.
    private static let maxSampled = 40

    /// Describes the request's scenes with all their bands. Of each band, up to three scenes are opened.
    ///
    /// - Throws: `SceneError` or `RasterError` when there is no scene.
    public func description() throws -> SeriesDescription {
        var wishes = try ReadingWishes(request)
        (wishes.words, wishes.keepsProperties) = (nil, true)
        var (lost, named) = (LostScenes(), try drafts(wishes))
        let cubes = ItemCubes(wishes: wishes, needed: nil)
        let listed = try FoundDrafts.drafts(of: request, SceneFiles(on: nil, ledger), wishes)
        // Only the first of a catalogue's scenes is sampled. Each band says why it cannot be read.
        let first = (try? cubes.opened(Array(listed.prefix(1)), &lost, by: work)) ?? []
        let found = first + listed.dropFirst(first.isEmpty ? 0 : 1)
        named.drafts = (try? cubes.opened(named.drafts, &lost, by: work)) ?? named.drafts
        let met = try SceneSelector.meeting(wishes.filter, named.drafts, besides: found.count)
        let drafts = SceneDuplicates.dropped(
            try SceneSelector(request).choose(met.kept, besides: found.count).kept + found)
        var series = SeriesDescription(
            scenes: drafts.count, dates: SeriesDescription.Dates(drafts.compactMap(\.about.date)))
        series.undated = drafts.filter { $0.about.acquired == nil }.map(\.about.id)
        series.compare(drafts.compactMap(\.about.properties))
        series.warnings = [NoScene.warning(about: named.strays), met.note].compactMap(\.self)

        let bands = Self.bands(of: drafts)
        let addresses = drafts.prefix(3).flatMap { $0.sources.values.map(\.address) }
        let made = try work.map(Array(bands.indices), as: .checking, reading: addresses) {
            try describe(bands[$0].name, in: bands[$0].drafts, samples: $0 < Self.maxSampled)
        }
        for (own, result) in zip(bands, made) {
            let (band, scenes) = try result.get()
            series.bands.append(band)
            for var reading in scenes.compactMap(\.reading) {
                (reading.bands, reading.dates) = (nil, nil)
                series.products.add(reading)
            }
            for grid in scenes.compactMap({ $0.bands[own.name]?.grid }) { series.grids.add(grid) }
            for warning in scenes.flatMap(\.warnings) { series.warnings.add(warning) }
        }
        let readable = zip(bands, series.bands).filter { $1.problem == nil }
        let hasIndex =
            drafts.allSatisfy { $0.bands(among: ["red", "nir"]).count == 2 }
            && readable.contains { $0.0.name == "red" }
        func rank(_ band: SeriesDescription.Band) -> Int {
            4 * band.scenes + (band.sample == nil ? 0 : 2) + (band.facts?.isClasses == nil ? 1 : 0)
        }
        series.index = hasIndex ? "ndvi" : readable.max { rank($0.1) < rank($1.1) }?.0.name
        let giving = drafts.filter { hasIndex || $0.has(series.index ?? "") }
        let places = Set(
            giving.flatMap { [$0.address] + $0.sources.values.map(\.address) }.flatMap {
                sequence(first: $0) { $0.count > 1 ? SourceAddress.folder(of: $0) : nil }
            })
        series.lacking = try request.scenes.filter {
            try !places.contains($0) && !places.contains(SourceAddress.virtualPath($0))
        }
        return series
    }

    /// Each band of each product with its scenes: those of the profile in its order, then the others.
    private static func bands(of drafts: [SceneDraft]) -> [(name: String, drafts: [SceneDraft])] {
        Dictionary(grouping: drafts, by: \.about.profile).sorted { $0.key.name < $1.key.name }.flatMap {
            product, own in
            var scenes: [String: [SceneDraft]] = [:]
            for draft in own {
                for name in draft.sources.keys where name != BandName.classification {
                    scenes[name, default: []].append(draft)
                }
            }
            let order = product.bandNames + BandName.common
            func key(_ name: String) -> (Int, Substring, Int, String) {
                (order.firstIndex(of: name) ?? .max, name.prefix { !$0.isNumber }, name.count, name)
            }
            return scenes.sorted { key($0.key) < key($1.key) }.map { ($0.key, $0.value) }
        }
    }

    private func describe(_ name: String, in drafts: [SceneDraft], samples: Bool) throws -> (
        SeriesDescription.Band, [Scene]
    ) {
        var names = [BandWords.written(name)]
        for other in drafts[0].about.profile[name]?.names ?? [] {
            names.add(BandWords.written(other.identifier))
        }
        var (band, scenes) = (SeriesDescription.Band(names: names, scenes: drafts.count), [Scene]())
        let isCheap = samples && drafts[0].sources[name]?.isLocal == true
        for draft in Set(isCheap ? [0, drafts.count / 2, drafts.count - 1] : [0]).sorted().map({ drafts[$0] })
        {
            // The unit of reflectance is judged by the bands of a scene together.
            let others = BandName.common.contains(name) ? draft.bands(among: ["red", "nir"]) : []
            let describer = try SceneDescriber(
                request, .init(needed: others.union([name]), checksRadiometry: true), owners, ledger)

            do {
                let (scene, all) = try describer.scene(of: draft, by: describer.assembler)
                guard var own = all.first(where: { $0.name == name }), let planned = scene.bands[name] else {
                    continue
                }
                if own.isJudged { own.settle(planned) }
                (band.type, band.facts) = (band.type ?? planned.sample, band.facts ?? own.description)
                scenes.append(scene)
                guard samples else { continue }
                let look = try draft.files.open(own.source.address).look(
                    band: planned.number, side: 256, rest: .nan)
                let values =
                    look.values.compactMap(planned.reflectance).filter(\.isFinite)
                    + (band.sample.map { [$0.low, $0.high] } ?? [])
                if let low = values.min(), let high = values.max() {
                    band.sample = ValueRange(low: low, high: high)
                }
            } catch {
                band.problem = band.problem ?? "\(error)"
                let said = draft.sources[name]?.evidence.item.withoutIdleScale ?? BandFacts()
                band.facts = band.facts ?? BandDescription(merging: [.item: said], of: .float32)
            }
        }
        return (band, scenes)
    }
}

extension SeriesDescription.Dates {
    fileprivate init?(_ dates: [SceneDate]) {
        let times = Set(dates.map(\.start)).sorted()
        guard let first = times.first, let last = times.last else { return nil }
        // The tiles of a pass lie seconds apart.
        let steps = zip(times, times.dropFirst()).map { ($1 - $0) / 86_400 }.filter { $0 > 0.005 }.sorted()
        self.init(
            first: Timestamp.text(first), last: Timestamp.text(last), count: steps.count + 1,
            until: dates.compactMap(\.end).max().map(Timestamp.text), days: steps.quantile(0.5),
            origins: FactOrigin.allCases.filter(Set(dates.map(\.origin)).contains))
    }
}

extension Array where Element: Equatable {
    mutating func add(_ new: Element) { if !contains(new) { append(new) } }
}
