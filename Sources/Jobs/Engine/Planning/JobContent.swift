public import Basics
import Blobs
import Files
public import Formats
import Foundation
public import Plans
import Products
public import Requests
import Scenes

/// The serialisable form of a job that nodes send each other: request, plan and engine fingerprint. Every
/// node derives the same task keys and outputs from it.
public struct JobContent: Codable, Sendable {
    /// The request without the inline GeoJSON of its fields, whose outlines are in the plan.
    public internal(set) var request: MosaicRequest
    public internal(set) var plan: MosaicPlan
    /// The text of the `EngineFingerprint`, which is part of every task's key.
    public let fingerprint: String
    /// Maps each file path to its provider, the node whose disk stores it. A path without a provider is valid
    /// on all nodes. Providers do not affect task keys. The name is fixed by the plan format.
    private var owners: [String: UInt64]
    /// In a compact plan, this node provides all files on disks that `owners` does not list.
    private var usualOwner: UInt64?
    /// The nodes that can read the scenes locally. It is nil in the plans of releases up to 0.5.0.
    public var inputs: InputLocality?
    private var compact: Compact?
    /// The signed paths of files on servers, keyed by unsigned address. They do not affect task keys.
    private let signed: [String: String]?

    /// Is nil if each node downloads for itself. It does not affect task keys.
    public var downloadSharing: DownloadSharing?

    /// The results that nodes had cached when an update was planned, by task. They do not affect task keys.
    public var cachedResults: [Int: CachedResult]?

    /// The division of a large mosaic into separate files (sheets), if any. `plan` is then the overview.
    public internal(set) var cut: SheetCut?

    /// A task result that a worker can download instead of rendering it.
    public struct CachedResult: Codable, Sendable {
        public let node: String
        /// The hash of the result, in hexadecimal.
        public let digest: String
        /// The key under which it is cached, if it was made with other colour ranges than the task's.
        public var earlierKey: String?

        public init(node: String, digest: String) {
            self.node = node
            self.digest = digest
        }
    }

    /// Says where the nodes of a job learn who downloads which bytes of the files on servers.
    public struct DownloadSharing: Codable, Sendable {
        /// The node that records the downloads.
        public let directory: UInt64
        /// A random number that separates the records of this job from those of others.
        public let tag: UInt64

        public init(directory: UInt64, tag: UInt64) {
            self.directory = directory
            self.tag = tag
        }
    }

    /// Stores the scenes so that a worker decodes only those of its tasks. The keys and estimates are
    /// precomputed, because they depend on all scenes.
    private struct Compact: Codable {
        let scenes: CompactList<Scene>
        /// Is filled only for encoding, when the plan has no extents.
        var extents: CompactList<Bounds>
        /// The search results of the request.
        let found: CompactList<FoundScene>?
        var keys: [String]
        var estimates: [TaskEstimate]
        /// Is nil if no tasks share downloads, and in the plans of releases up to 0.6.0.
        let downloads: [DownloadEstimate]?
    }

    /// The encoded content, with the packed lists as one more key.
    private struct Stored: Codable {
        var content: JobContent
        var packed: CompactList<PackedTasks>?

        private enum CodingKeys: CodingKey { case packed }

        init(_ content: JobContent) { self.content = content }

        init(from decoder: any Decoder) throws {
            content = try JobContent(from: decoder)
            packed = try decoder.container(keyedBy: CodingKeys.self).decodeIfPresent(
                CompactList<PackedTasks>.self, forKey: .packed)
        }

        func encode(to encoder: any Encoder) throws {
            try content.encode(to: encoder)
            var keys = encoder.container(keyedBy: CodingKeys.self)
            try keys.encodeIfPresent(packed, forKey: .packed)
        }
    }

    /// The size limit of a plan. A compact plan takes about 600 bytes for a scene of three files.
    public static let byteLimit = 512 << 20
    /// Decoding a plan or a request takes about this much memory for each of its bytes.
    public static let memoryPerByte = 5
    /// With fewer scenes, decoding all of them takes only milliseconds.
    public static let minCompactScenes = 128
    /// With fewer tasks, packing them saves only milliseconds.
    public static let minPackedTasks = 256

    /// - Parameter signed: the signed paths of files on servers, by their addresses.
    public init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String, owners: [String: UInt64] = [:],
        signed: [String: String] = [:]
    ) {
        self.request = request.withoutFieldText.withoutFunctionCode
        self.plan = plan
        self.fingerprint = fingerprint
        self.owners = owners
        self.signed = signed.isEmpty ? nil : signed
    }

    /// Returns the memory to reserve for decoding. Small texts reserve none, and so never wait.
    public static func decodingMemory(bytes: Int) -> Int { bytes < 1 << 19 ? 0 : memoryPerByte * bytes }

    /// Returns the node on whose disk a file is stored, or nil if its address means the same everywhere.
    public func provider(of address: String) -> UInt64? {
        let location = Location(fileOf: address)
        return owners[address] ?? (location.isOnDisk && location.fileSystem != .job ? usualOwner : nil)
    }

    /// Names a node for each output of another job. That only guides scheduling, since any replica serves.
    public mutating func addProviders(_ providers: [String: UInt64]) { owners.merge(providers) { $1 } }

    /// The nodes on whose disks any of the files are stored.
    public var allProviders: Set<UInt64> { Set(owners.values).union(usualOwner.map { [$0] } ?? []) }

    /// Returns the same content, which is encoded in the compact form.
    ///
    /// - Parameter made: this content's `job`, if the caller has it already.
    public func compacted(job made: RenderPlan? = nil) -> JobContent {
        var content = self
        var counts = [UInt64: Int]()
        let job = made ?? job
        let downloads = downloads
        content.inputs = inputLocality
        content.compact = Compact(
            scenes: CompactList(plan.scenes), extents: CompactList([]),
            found: request.found.map(CompactList.init),
            keys: job.keys.map(\.description), estimates: estimates(of: job),
            downloads: downloads.isEmpty ? nil : downloads)
        for provider in owners.values { counts[provider, default: 0] += 1 }
        let usual = usualOwner ?? counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        content.usualOwner = usual
        content.owners = owners.filter { $0.value != usual || Location($0.key).fileSystem == .job }
        return content
    }

    /// The locations of the scenes. If no node was queried, only their providers are known to have them.
    public var inputLocality: InputLocality { inputs ?? InputLocality(of: self) { $0.map { _ in [] } } }

    /// Returns the estimated cost of each task. `job` must have been made from this content.
    public func estimates(of job: RenderPlan) -> [TaskEstimate] {
        compact?.estimates ?? TaskEstimate.all(of: job, groups: inputLocality.numbers(in: self))
    }

    /// The source blocks that the tasks download from servers. It is empty if no two tasks share any.
    public var downloads: [DownloadEstimate] {
        compact.map { $0.downloads ?? [] } ?? DownloadEstimate.all(of: plan)
    }

    /// Returns the content of the job that renders one sheet or the overview of this mosaic.
    ///
    /// - Parameter fingerprint: identifies the engine that renders the part. It defaults to this job's.
    /// - Throws: `PlanError` when there is no such part.
    public func part(_ part: SheetPart, fingerprint: String? = nil, isOverview: Bool = false) throws
        -> JobContent
    {
        let plan = try (cut?.whole(of: plan) ?? plan).part(
            part, each: self.plan.computation.inputPeriods == nil ? nil : request.each,
            isOverview: isOverview)
        let files = Set(plan.scenes.flatMap(\.addresses) + plan.sideFiles)
        var request = request
        request.sheet = part
        let wholes = Set(files.map { SourceAccess($0).containingFile.address })
        request.found = request.found?.filter { $0.address != nil || $0.has(oneOf: wholes) }
        // The GeoTIFFs of other sheets would make each sheet's plan grow with the whole job.
        func name(_ path: String) -> Substring {
            path[(path.utf8.lastIndex(of: UInt8(ascii: "/")).map(path.index(after:)) ?? path.startIndex)...]
        }
        let names = Set(files.map(name))
        let listed = request.scenes.filter {
            !$0.hasSuffix(".tif") || $0.hasPrefix("job:") || names.contains(name($0))
                || SourceAddress.isPattern($0)
        }
        if !isOverview, !listed.isEmpty { request.scenes = listed }
        var content = JobContent(
            request: request, plan: plan, fingerprint: fingerprint ?? self.fingerprint,
            owners: files.reduce(into: [:]) { $0[$1] = provider(of: $1) }, signed: signed ?? [:])
        content.inputs = inputs
        content.downloadSharing = downloadSharing
        return content
    }

    /// Adds warnings about the job as a whole.
    public mutating func warn(_ warnings: [JobWarning]) {
        if !warnings.isEmpty { plan.jobWarnings = (plan.jobWarnings ?? []) + warnings }
    }

    /// Encodes the content canonically, so that equal contents have equal bytes.
    ///
    /// - Throws: when a number is not finite; no valid plan has one.
    public func bytes() throws -> [UInt8] { try bytes(packsTasks: false) }

    /// - Parameter packsTasks: whether a compact plan uses `PackedTasks`, which pays for many tasks.
    public func bytes(packsTasks: Bool) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var stored = Stored(self)
        if let compact {
            stored.content.plan.scenes = []
            stored.content.plan.extents = []
            stored.content.request.found = nil
            stored.content.compact?.extents = CompactList(packsTasks ? [] : plan.extents)
            if packsTasks {
                var packed = PackedTasks(
                    tasks: plan.tasks, keys: compact.keys, estimates: compact.estimates, extents: plan.extents
                )
                stored.content.plan.tasks = []
                stored.content.compact?.keys = []
                stored.content.compact?.estimates = []
                if plan.periods.allSatisfy(PackedTasks.canPack) {
                    packed.periods = plan.periods
                    stored.content.plan.replacePeriods(with: [])
                }
                stored.packed = CompactList([packed])
            }
        }
        return Array(try encoder.encode(stored))
    }

    /// Decodes the content that another node sent.
    ///
    /// - Throws: `EngineError` if the bytes cannot be decoded or the plan is invalid.
    public init(reading bytes: [UInt8]) throws {
        guard bytes.count <= Self.byteLimit else {
            throw EngineError(
                "the job's plan is too large (\(bytes.count >> 20) MB); the limit is "
                    + "\(Self.byteLimit >> 20) MB")
        }
        let stored: Stored
        do {
            stored = try JSONDecoder().decode(Stored.self, from: Data(bytes))
            self = stored.content
        } catch {
            throw EngineError(
                "cannot read the job's plan: \(error); the node that planned the job might be running a "
                    + "different version of Arbutus")
        }
        do {
            if let compact {
                try restore(compact, packed: stored.packed)
            } else {
                try plan.check(answering: request)
            }
            guard cut?.isValid != false else { throw EngineError("its sheets are invalid") }
        } catch {
            throw EngineError(
                "cannot use the job's plan: \(error); the node that planned the job might be running a "
                    + "different version of Arbutus")
        }
    }

    /// The plan with its task keys.
    public var job: RenderPlan { job(reading: SourceLocations(signed: signed ?? [:])) }

    /// Returns the plan with its task keys, set up to open its files through `sources`.
    public func job(reading sources: any SourceOpener) -> RenderPlan {
        guard let compact else {
            return RenderPlan(request: request, plan: plan, fingerprint: fingerprint, sources: sources)
        }
        return RenderPlan(
            request: request, plan: plan, fingerprint: fingerprint, sources: sources,
            givenKeys: compact.keys.compactMap { ContentHash(hexadecimal: $0) })
    }

    private mutating func restore(_ stored: Compact, packed: CompactList<PackedTasks>?) throws {
        var compact = stored
        var extents = exchange(&compact.extents, with: CompactList([])).elements()
        if let packed {
            guard let lists = packed.elements()?.first else { throw EngineError("its tasks are damaged") }
            (compact.keys, compact.estimates) = (lists.keys, lists.estimates)
            (plan.tasks, extents) = (lists.tasks, lists.extents)
            if !lists.periods.isEmpty { plan.replacePeriods(with: lists.periods) }
        }
        self.compact = compact
        request.found = compact.found?.elements()
        guard let scenes = compact.scenes.deferredScenes(), request.found?.count == compact.found?.count,
            let extents, compact.estimates.allSatisfy(\.cost.isFinite),
            compact.estimates.count == plan.tasks.count, compact.keys.count == plan.tasks.count,
            compact.keys.allSatisfy({ ContentHash(hexadecimal: $0) != nil }),
            (compact.downloads ?? []).allSatisfy({ $0.tasks.allSatisfy(plan.tasks.indices.contains) })
        else { throw EngineError("its scenes or task hashes are damaged") }
        plan.scenes = scenes
        plan.extents = extents
        try plan.outline.check(answering: request, inAnyOrder: true)
    }
}
