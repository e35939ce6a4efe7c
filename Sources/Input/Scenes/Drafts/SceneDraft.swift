import Mosaic
import Raster

/// What names and metadata tell of an acquisition.
struct Acquisition: Codable, Equatable {
    /// A name to show: the product's, the item's or the folder's.
    var id: String
    var sensor: Scene.Sensor
    /// What it is, where more than its sensor is known.
    var product: Product? {
        get { products.first }
        set { products = newValue.map { [$0] } ?? [] }
    }
    /// Holds `product` outside the draft, which would otherwise be twice as large and slow to copy.
    var products: [Product] = []
    /// `L1C`, `L2A`, …
    var level: String?
    /// Seconds since 1970, UTC.
    var acquired: Double?
    /// Percent.
    var cloudCover: Double?
    /// Sentinel-2 tile, `33TWM`.
    var tile: String?
    /// `S2A_20230815T095031`, see `ProductName.datatake`.
    var datatake: String?
    /// The beginning of the data strip: pieces of one datatake that complete each other differ in it.
    var strip: String?
    /// When it was processed, in seconds since 1970; later ones replace earlier ones of one baseline.
    var generated: Double?
    /// Processing baseline, 5.09.
    var baseline: Double?
    /// Whether it is Theia's `SRE`, which is not corrected for slopes, as `FRE` of the same acquisition is.
    var isUncorrected = false
    /// Why it is taken for its product.
    var evidence = SceneReading.Evidence.metadata
    /// The last second of the period that it stands for.
    var until: Double?
    var dateOrigin = FactOrigin.file
    /// Those of its item that the request asks about; nil without an item.
    var properties: [String: ItemFilter.Value]?
    /// Goes before that of its product.
    var pass: PassRule?

    var date: SceneDate? {
        get { acquired.map { SceneDate($0, until: until, dateOrigin) } }
        set {
            (acquired, until, dateOrigin) = (newValue?.start, newValue?.end, newValue?.origin ?? dateOrigin)
        }
    }

    /// Its product, or the one that has the numbers of its sensor.
    var profile: Product {
        if let product { return product }
        switch sensor {
        case .sentinel2: return .sentinel2
        case .landsat: return .landsat8
        case .earthDaily: return .earthDaily
        case .plain: return .plain
        }
    }

    /// The scene that it is, without bands.
    var scene: Scene {
        var scene = Scene(
            id: id, sensor: sensor, level: level, acquired: acquired, cloudCover: cloudCover, tile: tile,
            datatake: datatake, baseline: baseline, bands: [:])
        let isOpen = product == nil && sensor == .landsat
        scene.reading = SceneReading(
            product: isOpen ? "landsat" : profile.name, title: isOpen ? "Landsat" : profile.title,
            evidence: profile == .plain && evidence != .request ? .none : evidence)
        scene.reading?.dates = acquired != nil && dateOrigin == .name ? .name : nil
        scene.until = until
        scene.pass = pass ?? (profile.isDescribed ? profile.passes?.rule : nil)
        return scene
    }

    /// A number that can be a percentage; metadata say NaN and −1 for what they do not know.
    static func percent(_ value: Double) -> Double? { (0...100).contains(value) ? value : nil }

    /// A number that can be a processing baseline.
    static func baseline(_ value: Double) -> Double? { (0..<100).contains(value) ? value : nil }
}

/// A scene as names and metadata tell it, before any raster is opened.
struct SceneDraft: Codable, Equatable, Sendable {
    /// Where one band lies and what its numbers mean.
    struct Source: Codable, Equatable {
        var address: String
        /// The band's number in its file, from 1.
        var number = 1
        var evidence = RadiometryEvidence()
        /// Of a classification that its product's profile names.
        var mask: Product.Mask?
        /// Whether its name says more than the band's, as `ndvi_std_dev` does. It counts where no other has
        /// it.
        var isQualified = false
        /// Whether its name stands for a whole file, of which the first band is taken.
        var isWholeFile = false
        /// Of an asset that is NetCDF or Zarr, until it is opened: the variable; empty where the item names
        /// none.
        var variable: String?
        /// Whether other bands of its file are its other dates.
        var isStep = false

        /// Read from this machine's disks rather than over a network.
        var isLocal: Bool { SourceAddress.isLocal(address) }
    }

    /// What messages call it: the address that the user gave.
    var address: String
    /// Reads its files.
    var files = SceneFiles()
    var about: Acquisition
    /// Where it has data, if its metadata say so.
    var footprint: Footprint?
    /// Whether a search found it, rather than that somebody named it.
    var isFound = false
    /// By band name, and `scl` for the classification.
    var sources: [String: Source] = [:]
    /// Whether the product's metadata should list offsets and list none.
    var lostOffsets = false
    /// Whether the product has a classification and its file is gone.
    var lostClassification = false
    /// Bands that the product lists and whose files are gone, by common name.
    var lostBands: [String] = []
    var warnings: [String] = []
    /// How it was read, for the summary.
    var notes: [String] = []
    /// What else its bands are called.
    var otherBands: [String] = []
    /// Of what one file gives: what it has in common with the other files of its scene.
    var whole: String?
    /// The masks of its product beside that in `sources`.
    var moreMasks: [Source] = []
    /// Scenes of other products or grids that have the rest of the job's bands (`SceneJoin`).
    var parts: [SceneDraft] = []
    /// Whether its name fits none of the patterns in the user's profile.
    var isUnnamed = false

    /// The same with the parts of each scene together. Of two files with one band the later name counts, as
    /// that of a newer processing.
    static func joined(_ parts: [SceneDraft]) -> [SceneDraft] {
        var (all, places) = ([SceneDraft](), [String: Int]())
        let exact = Set(parts.flatMap { $0.sources.filter { !$0.value.isQualified }.keys })
        for var part in parts {
            part.sources = part.sources.filter { !$0.value.isQualified || !exact.contains($0.key) }
            let key = part.whole.map { "\($0) \(part.about.acquired ?? 0)" }
            guard let place = key.flatMap({ places[$0] }) else {
                if let key { places[key] = all.count }
                all.append(part)
                continue
            }
            var (scene, other) = all[place].hasBands ? (all[place], part) : (part, all[place])
            let masks =
                scene.moreMasks + other.moreMasks
                + [other.sources[BandName.classification]].compactMap(\.self)
            if let own = scene.sources[BandName.classification]?.mask,
                other.sources[BandName.classification]?.mask != own
            {
                other.sources[BandName.classification] = nil
            }
            for (name, source) in other.sources.sorted(by: { $0.key < $1.key }) {
                let both = [scene.sources[name], source].compactMap(\.self).sorted { $0.address < $1.address }
                scene.sources[name] = both.last
                guard both[0].address != both[both.count - 1].address else { continue }
                scene.warnings.append(
                    "ignoring \(both[0].name.onOneLine), because \(both[1].name.onOneLine) has the same band")
            }
            var known = Set([scene.sources[BandName.classification]?.mask])
            scene.moreMasks = masks.filter { known.insert($0.mask).inserted }
            other.warnings.removeAll(where: scene.warnings.contains)
            scene.warnings += other.warnings
            all[place] = scene
        }
        return all
    }
}
