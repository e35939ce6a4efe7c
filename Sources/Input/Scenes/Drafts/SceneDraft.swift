package import Basics
package import Products
package import Requests

/// Holds the metadata of a satellite acquisition, such as its sensor, time, tile and processing level.
package struct Acquisition: Codable, Equatable {
    /// The display name, taken from the product, the item or the folder.
    package var id: String
    package var sensor: Scene.Sensor
    /// The product, if more than the sensor is known.
    package var product: Product? {
        get { products.first }
        set { products = newValue.map { [$0] } ?? [] }
    }
    /// Holds `product` on the heap, because a `SceneDraft` would otherwise be twice as large and slow to
    /// copy.
    var products: [Product] = []
    /// The processing level, such as `L1C` or `L2A`.
    package var level: String?
    /// The acquisition time in seconds since 1970, UTC.
    package var acquired: Double?
    /// The cloud cover in percent.
    package var cloudCover: Double?
    /// Sentinel-2 tile, `33TWM`.
    package var tile: String?
    /// The satellite and start time of the Sentinel-2 datatake, such as `S2A_20230815T095031`.
    package var datatake: String?
    /// The start time of the data strip, which distinguishes complementary pieces of one datatake.
    package var strip: String?
    /// The processing time in seconds since 1970. Within a baseline, the latest processing wins.
    package var generated: Double?
    /// The processing baseline, such as 5.09.
    package var baseline: Double?
    /// Whether this is Theia's `SRE` variant, which lacks the slope correction of `FRE`.
    var isUncorrected = false
    /// The evidence by which the product was identified.
    var evidence = SceneRecognition.Evidence.metadata
    /// The last second of the period that the scene covers.
    var until: Double?
    /// See `Scene.firstObserved`.
    var firstObserved: Double?
    var lastObserved: Double?
    var dateOrigin = FactOrigin.file
    /// The STAC properties that the request needs, or nil without an item.
    var properties: [String: ItemFilter.Value]?
    /// See `Scene.itemProperties`.
    var itemProperties: String?
    /// A rule for grouping scenes into passes, which overrides the product's.
    var pass: PassRule?

    var date: SceneDate? {
        get {
            var date = acquired.map { SceneDate($0, until: until, dateOrigin) }
            date?.firstObserved = firstObserved
            date?.lastObserved = lastObserved
            return date
        }
        set {
            acquired = newValue?.start
            until = newValue?.end
            (firstObserved, lastObserved) = (newValue?.firstObserved, newValue?.lastObserved)
            dateOrigin = newValue?.origin ?? dateOrigin
        }
    }

    /// The product, or else the default product of the sensor.
    package var profile: Product {
        if let product { return product }
        switch sensor {
        case .sentinel2: return .sentinel2
        case .landsat: return .landsat8
        case .earthDaily: return .earthDaily
        case .plain: return .plain
        }
    }

    /// A scene with this metadata and no bands.
    var scene: Scene {
        var scene = Scene(
            id: id, sensor: sensor, level: level, acquired: acquired, cloudCover: cloudCover, tile: tile,
            datatake: datatake, baseline: baseline, bands: [:])
        scene.itemProperties = itemProperties
        let isUnknownLandsat = product == nil && sensor == .landsat
        scene.reading = SceneRecognition(
            product: isUnknownLandsat ? "landsat" : profile.name,
            title: isUnknownLandsat ? "Landsat" : profile.title,
            evidence: profile == .plain && evidence != .request ? .none : evidence)
        scene.reading?.dates = acquired != nil && dateOrigin == .name ? .name : nil
        scene.until = until
        (scene.firstObserved, scene.lastObserved) = (firstObserved, lastObserved)
        scene.pass = pass ?? (profile.isProfileDefined ? profile.passes?.rule : nil)
        return scene
    }

    /// Returns the value if it is a valid percentage. Metadata use NaN and −1 for unknown values.
    static func percent(_ value: Double) -> Double? { (0...100).contains(value) ? value : nil }

    /// Returns the value if it is a valid processing baseline.
    static func baseline(_ value: Double) -> Double? { (0..<100).contains(value) ? value : nil }
}

/// Describes a scene as far as it is known from names and metadata, before its rasters are opened.
package struct SceneDraft: Codable, Equatable, Sendable {
    /// The location of one band, and the evidence about its radiometry.
    package struct Source: Codable, Equatable {
        package var address: String
        /// The band's number in its file, from 1.
        var number = 1
        var evidence = RadiometryEvidence()
        /// The profile's definition of the mask, if this band is one.
        var mask: Product.Mask?
        /// Whether the name has a qualifier, as `ndvi_std_dev` does. Such a source is used only if no other
        /// has the band.
        var isQualified = false
        /// Whether the band's name refers to a whole file, whose first band is then read.
        var isWholeFile = false
        /// The variable of a NetCDF or Zarr asset that is not yet opened. It is empty if the item names none.
        var variable: String?
        /// Whether the band is one time step of a series in its file.
        var isStep = false
        /// The seconds before the scene's time that a GRIB total, mean or extreme covers. `IntervalDates`
        /// leaves it set only for running totals.
        var interval: Double?

        /// Whether the band is read from a disk rather than from a server.
        package var isLocal: Bool { SourceAddress.isLocal(address) }
    }

    /// The path or URL as the user gave it, for messages.
    var address: String
    var files = SceneFiles()
    /// The sensor, time, tile and other metadata of the scene.
    package var about: Acquisition
    /// The area with data, if the metadata state it.
    package var footprint: Footprint?
    /// Whether the scene is a search result rather than named by the user.
    var isFound = false
    /// The sources by band name, with `scl` for the classification.
    package var sources: [String: Source] = [:]
    /// Whether the product's metadata should list radiometric offsets, but do not.
    var lostOffsets = false
    /// Whether the product lists a scene classification whose file is missing.
    var lostClassification = false
    /// The common names of the bands that the product lists but whose files are missing.
    var lostBands: [String] = []
    var warnings: [String] = []
    /// Notes for the job summary on how the scene was read.
    var notes: [String] = []
    /// Further band names in the scene's file.
    var otherBands: [String] = []
    /// The bands of its file that are not among `sources`. Of a file's dates, only the first lists them.
    var unreadBands: [String]?
    /// For a partial draft from one file, the key that it shares with the other parts of its scene.
    var whole: String?
    /// The product's further masks, in addition to the one in `sources`.
    var moreMasks: [Source] = []
    /// Scenes of other products or grids that have the rest of the job's bands (`SceneJoin`).
    var parts: [SceneDraft] = []
    /// Whether its name fits none of the patterns in the user's profile.
    var isUnnamed = false

    /// Merges the parts of each scene. If two files have the same band, the name that sorts last wins, since
    /// it is usually the newer processing.
    static func joined(_ parts: [SceneDraft]) -> [SceneDraft] {
        var all = [SceneDraft]()
        var indexByKey = [String: Int]()
        let exact = Set(parts.flatMap { $0.sources.filter { !$0.value.isQualified }.keys })
        for var part in parts {
            part.sources = part.sources.filter { !$0.value.isQualified || !exact.contains($0.key) }
            let key = part.whole.map { "\($0) \(part.about.acquired ?? 0)" }
            guard let index = key.flatMap({ indexByKey[$0] }) else {
                if let key { indexByKey[key] = all.count }
                all.append(part)
                continue
            }
            var (scene, other) = all[index].hasBands ? (all[index], part) : (part, all[index])
            let masks =
                scene.moreMasks + other.moreMasks
                + [other.sources[BandName.classification]].compactMap(\.self)
            if let mainMask = scene.sources[BandName.classification]?.mask,
                other.sources[BandName.classification]?.mask != mainMask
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
            all[index] = scene
        }
        return all
    }
}
