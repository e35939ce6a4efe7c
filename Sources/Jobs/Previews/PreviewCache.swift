import Formats
import Plans
package import Platform
import Render
import Requests
import Scenes
import Synchronization
import Threads

/// Keeps what recent previews have read, so that the next edit of a request reads nothing again. It takes
/// catalogues and files on servers to be unchanged for as long as it lives.
package final class PreviewCache: Sendable {
    private struct BandKey: Hashable {
        let address: String
        let number: Int
    }

    /// The properties of a band that decide the contents of its decoded blocks.
    private struct Decoding: Equatable {
        let file: SourceFile
        let nodata: Nodata
    }

    let limits: MachineLimits
    let spillFolder: String
    let descriptions: DescriptionCache
    /// Previews share the memory for time series with each other.
    let series = SeriesMemory()
    let searches = SharedCache<SearchKey, KnownSearch>(limit: 8, yieldsMemory: true)
    let halvings = SharedCache<Band, (times: Int, by: CoarserLevels)>(
        limit: 4 * PreviewLimits.maxScenes, yieldsMemory: true)
    /// A new stretch or colour map finds its values here, also after the page has loaded its other images.
    let rasters = SharedCache<RasterKey, [Float]>(limit: 4, yieldsMemory: true)
    private let decoded = Mutex<(blocks: BlockCache?, bands: [BandKey: Decoding])>((nil, [:]))

    package init(limits: MachineLimits, spillFolder: String) {
        self.limits = limits
        self.spillFolder = spillFolder
        descriptions = DescriptionCache(bytes: min(32 << 20, limits.memory / 64), snapshotTime: .now)
    }

    /// Returns the cache of decoded blocks for a plan. It is a new one if a file has changed, or if the plan
    /// decodes a band in another way than an earlier plan did.
    func blocks(for plan: MosaicPlan) -> BlockCache {
        let bands = (plan.scenes.flatMap(\.allBands) + plan.auxiliaryBands).flatMap {
            [$0] + ($0.parts ?? [])
        }
        // A job that reads wavelet levels itself needs them exactly.
        let isRough = (plan.rules.averaging ?? .samples) == .samples
        let decodings = Dictionary(
            bands.map {
                (
                    BandKey(address: $0.file.address, number: $0.number),
                    Decoding(file: $0.file, nodata: $0.nodata)
                )
            }
        ) { first, _ in first }
        return decoded.withLock { known in
            if known.bands.count > 2 * PreviewLimits.maxFiles || known.blocks?.hasRoughLevels == !isRough
                || decodings.contains(where: { known.bands[$0] ?? $1 != $1 })
            {
                known = (nil, [:])
            }
            known.bands.merge(decodings) { $1 }
            let blocks =
                known.blocks
                ?? BlockCache(
                    limit: min(1 << 30, limits.memory / 4), spillFolder: spillFolder, outlivesPlans: true,
                    hasRoughLevels: isRough)
            known.blocks = blocks
            return blocks
        }
    }
}
