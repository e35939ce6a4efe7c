public import Basics
import Formats
import Products
public import Requests

/// Summarises the bands, dates and grids of a set of scenes for `arbutus inspect`. It is made by the same
/// readers as a plan.
public struct SeriesDescription: Encodable, Sendable {
    /// One band of one product.
    public struct Band: Encodable, Sendable {
        /// The band's names in formulas, with the usual name first.
        public let names: [String]
        /// How many scenes have it.
        public let scenes: Int
        public var type: SampleType?
        public var facts: BandDescription?
        /// The lowest and the highest value of a sample; nil where it has none.
        public var sample: ValueRange?
        /// The error message if the band cannot be read.
        public var problem: String?
    }

    /// The temporal coverage of the scenes.
    public struct Dates: Encodable, Sendable {
        /// The start of the first scene, in RFC 3339 format like `last`.
        public let first: String
        public let last: String
        public let count: Int
        /// The end of the last scene, if it covers a period.
        public let until: String?
        /// The median interval between dates, in days.
        public let days: Double?
        public let origins: [FactOrigin]
    }

    public var scenes = 0
    public var products: [SceneRecognition] = []
    public var bands: [Band] = []
    public var dates: Dates?
    /// The scenes without a date.
    public var undated: [String] = []
    /// The pixel grids of the sampled bands.
    public var grids: [Grid] = []
    /// A summary of the values of each STAC property that differs between the items.
    public var properties: [String: String] = [:]
    public var warnings: [String] = []
    /// The inputs that no job with these options reads.
    public var unused: [UnusedInputs] = []
    /// The suggested outputs that can be computed from the scenes, separated by commas.
    public var index: String?
    /// The value of `bands` that `index` needs, if the files give one band different names.
    public var bandNumbers: String?
    /// The paths or URLs whose scenes lack the bands for `index`.
    public var lacking: [String] = []
    /// A command that computes `index`.
    public var command: String?
    /// The description as human-readable text.
    public var text = ""

    /// Records the properties that differ between the items.
    public mutating func compare(_ items: [[String: ItemFilter.Value]]) {
        for name in Set(items.flatMap(\.keys)) where Set(items.map { $0[name] }).count > 1 {
            // Dates and grids have their own lines.
            guard !name.hasSuffix("datetime"), !name.hasPrefix("proj:") else { continue }
            properties[name] = ItemFilter.Value.summary(of: items.compactMap { $0[name] })
        }
    }
}

extension SceneResolver {
    /// The maximum number of bands whose pixels are sampled.
    private static let maxSampled = 40

    /// Describes the request's scenes with all their bands. Up to three scenes are opened per band.
    ///
    /// - Throws: `SceneError` or `RasterError` when there is no scene.
    public func description() throws -> SeriesDescription {
        var readOptions = try ReadOptions(request)
        readOptions.identifiers = nil
        readOptions.keepsProperties = true
        var skipped = SkippedScenes()
        var named = try drafts(readOptions)
        let cubes = ItemCubes(readOptions: readOptions, needed: nil)
        let listed = try FoundDrafts.drafts(of: request, SceneFiles(on: nil, registry), readOptions)
        // Only the first search result is sampled. Each band reports its own read error.
        let first = (try? cubes.opened(Array(listed.prefix(1)), &skipped, by: work)) ?? []
        let found = first + listed.dropFirst(first.isEmpty ? 0 : 1)
        named.drafts = (try? cubes.opened(named.drafts, &skipped, by: work)) ?? named.drafts
        let filtered = try SceneSelector.applyFilter(readOptions.filter, named.drafts, besides: found.count)
        let chosen = try SceneSelector(request).choose(filtered.kept, besides: found.count).kept
        let drafts = SceneDuplicates.withoutSuperseded(chosen + found)
        named.ledger.note(named.drafts, droppedAs: InputLedger.filtered)
        named.ledger.note(filtered.kept, droppedAs: InputLedger.beyondLimits)
        named.ledger.note(chosen, droppedAs: InputLedger.duplicate)
        var series = SeriesDescription(
            scenes: drafts.count, dates: SeriesDescription.Dates(drafts.compactMap(\.about.date)))
        series.undated = drafts.filter { $0.about.acquired == nil }.map(\.about.id)
        series.unused = named.ledger.unused(kept: drafts, scenes: nil)
        series.compare(drafts.compactMap(\.about.properties))
        series.warnings = [NotAScene.warning(about: named.ledger.strays), filtered.note].compactMap(\.self)

        let bands = Self.bands(of: drafts)
        let addresses = drafts.prefix(3).flatMap { $0.sources.values.map(\.address) }
        let results = try work.map(Array(bands.indices), as: .checking, reading: addresses) {
            try describe(bands[$0].name, in: bands[$0].drafts, samples: $0 < Self.maxSampled)
        }
        var stored: [StoredBands] = []
        for (group, result) in zip(bands, results) {
            let (band, scenes) = try result.get()
            if band.problem == nil, group.drafts[0].about.profile == .plain {
                let first = scenes.first
                stored.append(
                    StoredBands(
                        names: [group.name], grid: first?.bands[group.name]?.grid, sample: band.type,
                        time: first?.acquired))
            }
            series.bands.append(band)
            for var reading in scenes.compactMap(\.reading) {
                reading.bands = nil
                reading.dates = nil
                series.products.add(reading)
            }
            for grid in scenes.compactMap({ $0.bands[group.name]?.grid }) { series.grids.add(grid) }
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
        let usableDrafts = hasIndex ? drafts : series.widenIndex(to: stored, of: drafts)
        let usable: [String] = usableDrafts.flatMap { [$0.address] + $0.sources.values.map(\.address) }
        let knownPaths = Set(
            usable.flatMap {
                sequence(first: $0) { $0.count > 1 ? SourceAddress.folder(of: $0) : nil }
            })
        series.lacking = try request.scenes.filter {
            try !knownPaths.contains($0) && !knownPaths.contains(SourceAddress.virtualPath($0))
                && !SourceAddress.isPattern($0)
        }
        return series
    }

    /// Each band of each product with its scenes: those of the profile in its order, then the others.
    private static func bands(of drafts: [SceneDraft]) -> [(name: String, drafts: [SceneDraft])] {
        Dictionary(grouping: drafts, by: \.about.profile).sorted { $0.key.name < $1.key.name }.flatMap {
            product, productDrafts in
            var scenes: [String: [SceneDraft]] = [:]
            for draft in productDrafts {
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
        var names = [FormulaNames.quotedIfNeeded(name)]
        for other in drafts[0].about.profile[name]?.names ?? [] {
            names.add(FormulaNames.quotedIfNeeded(other.identifier))
        }
        var band = SeriesDescription.Band(names: names, scenes: drafts.count)
        var scenes = [Scene]()
        let isCheap = samples && drafts[0].sources[name]?.isLocal == true
        for draft in Set(isCheap ? [0, drafts.count / 2, drafts.count - 1] : [0]).sorted().map({ drafts[$0] })
        {
            // The unit of reflectance is judged by the bands of a scene together.
            let others = BandName.common.contains(name) ? draft.bands(among: ["red", "nir"]) : []
            let describer = try SceneDescriber(
                request, .init(needed: others.union([name]), checksRadiometry: true), providers, registry)

            do {
                let (scene, all) = try describer.scene(of: draft, by: describer.assembler)
                guard var bandDescriber = all.first(where: { $0.name == name }),
                    let planned = scene.bands[name]
                else {
                    continue
                }
                if bandDescriber.needsInference { bandDescriber.recordInferred(planned) }
                (band.type, band.facts) = (
                    band.type ?? planned.sample, band.facts ?? bandDescriber.description
                )
                scenes.append(scene)
                guard samples else { continue }
                let pixels = try draft.files.open(bandDescriber.source.address).sparseSample(
                    band: planned.number, side: 256, rest: .nan)
                let values =
                    pixels.values.compactMap(planned.toReflectance).filter(\.isFinite)
                    + (band.sample.map { [$0.low, $0.high] } ?? [])
                if let low = values.min(), let high = values.max() {
                    band.sample = ValueRange(low: low, high: high)
                }
            } catch {
                band.problem = band.problem ?? "\(error)"
                let itemFacts = draft.sources[name]?.evidence.item.withoutIdentityScale ?? BandFacts()
                band.facts = band.facts ?? BandDescription(merging: [.item: itemFacts], of: .float32)
            }
        }
        return (band, scenes)
    }
}

extension SeriesDescription {
    /// Extends `index` to the bands that differ from it only by a number, or that are its other tiles.
    ///
    /// - Returns: the drafts that it then reads.
    fileprivate mutating func widenIndex(to stored: [StoredBands], of drafts: [SceneDraft]) -> [SceneDraft] {
        let chosen = index ?? ""
        let hasOneBandPerFile = drafts.allSatisfy { $0.sources.values.allSatisfy { $0.number == 1 } }
        if hasOneBandPerFile, stored.count == bands.count,
            case (let name?, true)? = StoredBands.commonBand(of: stored)
        {
            (index, bandNumbers) = (name, "\(name)=1")
            return drafts
        }
        let usable = drafts.filter { $0.has(chosen) }
        let numbered = StoredBands.sorted(stored.flatMap(\.names)).filter { name in
            name.filter { !$0.isNumber } == chosen.filter { !$0.isNumber }
                && (undated.count == scenes || usable.allSatisfy { $0.has(name) })
        }
        guard numbered.count > 1 else { return usable }
        guard numbered.count <= OutputLayer.maximumCount else {
            warnings.append("the suggested command reads only \(chosen) of \(numbered.count) similar bands")
            return usable
        }
        index = numbered.joined(separator: ",")
        return drafts.filter { numbered.contains(where: $0.has) }
    }
}

extension SeriesDescription.Dates {
    fileprivate init?(_ dates: [SceneDate]) {
        let times = Set(dates.map(\.start)).sorted()
        guard let first = times.first, let last = times.last else { return nil }
        // The tiles of one pass are seconds apart, so such short intervals are ignored.
        let steps = zip(times, times.dropFirst()).map { ($1 - $0) / 86_400 }.filter { $0 > 0.005 }.sorted()
        self.init(
            first: Timestamp.text(first), last: Timestamp.text(last), count: steps.count + 1,
            until: dates.compactMap(\.end).max().map(Timestamp.text), days: steps.quantile(0.5),
            origins: FactOrigin.allCases.filter(Set(dates.map(\.origin)).contains))
    }
}
