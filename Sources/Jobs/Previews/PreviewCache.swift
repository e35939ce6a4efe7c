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
    let searches = RecentValues<SearchKey, KnownSearch>(count: 8)
    let halvings = RecentValues<Band, (times: Int, by: CoarserLevels)>(count: 4 * PreviewLimits.maxScenes)
    /// A new stretch or colour map finds its values here.
    let rasters = RecentValues<RasterKey, [Float]>(count: 2)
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
        let decodings = Dictionary(
            bands.map {
                (
                    BandKey(address: $0.file.address, number: $0.number),
                    Decoding(file: $0.file, nodata: $0.nodata)
                )
            }
        ) { first, _ in first }
        return decoded.withLock { known in
            if known.bands.count > 2 * PreviewLimits.maxFiles
                || decodings.contains(where: { known.bands[$0] ?? $1 != $1 })
            {
                known = (nil, [:])
            }
            known.bands.merge(decodings) { $1 }
            let blocks =
                known.blocks
                ?? BlockCache(
                    limit: min(1 << 30, limits.memory / 4), spillFolder: spillFolder, outlivesPlans: true)
            known.blocks = blocks
            return blocks
        }
    }
}

/// Keeps the last values that were computed, until the process runs short of memory.
final class RecentValues<Key: Hashable & Sendable, Value: Sendable>: Sendable {
    private let count: Int
    private let state = Mutex<(values: [Key: Value], order: ArraySlice<Key>)>(([:], []))

    init(count: Int) {
        self.count = count
        MemoryBudget.shared.onShortage(.idle, of: self) { cache, _ in cache.state.withLock { $0 = ([:], []) }
        }
    }

    subscript(key: Key) -> Value? { state.withLock { $0.values[key] } }

    func keep(_ value: Value, for key: Key) {
        state.withLock {
            if $0.values.updateValue(value, forKey: key) == nil { $0.order.append(key) }
            if $0.order.count > count { $0.values[$0.order.removeFirst()] = nil }
        }
    }

    /// Returns the known value, or else computes and keeps it.
    func value(for key: Key, compute: () throws -> Value) rethrows -> Value {
        if let known = self[key] { return known }
        let value = try compute()
        keep(value, for: key)
        return value
    }
}
