import Blobs
import Foundation
public import Mosaic
public import Raster
import Scenes

/// A job plan as the bytes that one node sends another: request, plan and engine fingerprint. Whoever holds
/// them makes the same task keys and the same outputs.
public struct JobContent: Codable, Sendable {
    /// Without the text of fields, whose outlines the plan has.
    public private(set) var request: MosaicRequest
    public private(set) var plan: MosaicPlan
    /// The engine's, as text: part of every task's key.
    public let fingerprint: String
    /// The nodes on whose disks the plan's files lie, by path; a path that is missing here means the same
    /// everywhere. No part of any key.
    private var owners: [String: UInt64]
    /// In a compact plan, this node owns the files on disks that `owners` does not name.
    private var usualOwner: UInt64?
    /// Is nil in the plans of releases up to 0.5.0.
    public var inputs: InputPlaces?
    private var compact: Compact?
    /// The signed paths of files on servers, by their addresses; nil without any. No part of any key.
    private let signed: [String: String]?

    /// Of a mosaic in sheets, whose overview `plan` is; nil for others.
    public internal(set) var cut: SheetCut?

    /// The scenes in a form of which a worker decodes only those of its tasks, and what it would need all
    /// for.
    private struct Compact: Codable {
        let scenes: CompactList<Scene>
        let extents: CompactList<Bounds>
        /// The search results of the request.
        let found: CompactList<FoundScene>?
        let keys: [String]
        let estimates: [TaskEstimate]
    }

    /// The most bytes of a plan that are read. A compact plan takes about 600 for a scene of three files.
    public static let byteLimit = 512 << 20
    /// Releases up to 0.5.0 read no larger plans, and no compact ones.
    public static let legacyByteLimit = 64 << 20
    /// Decoding a plan or a request takes about this much memory for each of its bytes.
    public static let memoryPerByte = 5
    /// With fewer scenes, decoding all of them takes only milliseconds.
    public static let minCompactScenes = 128

    /// - Parameter signed: the signed paths of files on servers, by their addresses.
    public init(
        request: MosaicRequest, plan: MosaicPlan, fingerprint: String, owners: [String: UInt64] = [:],
        signed: [String: String] = [:]
    ) {
        self.request = request.withoutFieldText
        self.plan = plan
        self.fingerprint = fingerprint
        self.owners = owners
        self.signed = signed.isEmpty ? nil : signed
    }

    /// Returns the memory to reserve for decoding. Small texts reserve none, and so never wait.
    public static func decodingMemory(bytes: Int) -> Int { bytes < 1 << 19 ? 0 : memoryPerByte * bytes }

    /// Returns the node on whose disk a file is stored, or nil if its address means the same everywhere.
    public func owner(of address: String) -> UInt64? {
        owners[address] ?? (PeerAddress.isOnDisk(address) ? usualOwner : nil)
    }

    /// The nodes on whose disks any of the files are stored.
    public var allOwners: Set<UInt64> { Set(owners.values).union(usualOwner.map { [$0] } ?? []) }

    /// Returns the same content, which is encoded in the compact form (Jobs.md, Large plans).
    public func compacted() -> JobContent {
        var (content, counts) = (self, [UInt64: Int]())
        let job = job
        content.inputs = inputPlaces
        content.compact = Compact(
            scenes: CompactList(plan.scenes), extents: CompactList(plan.extents),
            found: request.found.map(CompactList.init),
            keys: job.keys.map(\.description), estimates: estimates(of: job))
        for owner in owners.values { counts[owner, default: 0] += 1 }
        let usual = usualOwner ?? counts.max { ($0.value, $0.key) < ($1.value, $1.key) }?.key
        (content.usualOwner, content.owners) = (usual, owners.filter { $0.value != usual })
        return content
    }

    /// Where the scenes are. If no node was asked, only their owners are known to have them.
    public var inputPlaces: InputPlaces { inputs ?? InputPlaces(of: self) { $0.map { _ in [] } } }

    /// Returns the cost of each task of `job`, which is that of this content.
    public func estimates(of job: RenderPlan) -> [TaskEstimate] {
        compact?.estimates ?? TaskEstimate.all(of: job, places: inputPlaces.numbers(in: self))
    }

    /// What a job needs that makes a part of this one's mosaic.
    ///
    /// - Parameter fingerprint: of the engine that makes the part; nil: this one's.
    /// - Throws: `PlanError` when there is no such part.
    public func part(_ part: SheetPart, fingerprint: String? = nil) throws -> JobContent {
        let plan = try (cut?.whole(of: plan) ?? plan).part(
            part, each: self.plan.periods == nil ? nil : request.each)
        let files = Set(
            plan.scenes.flatMap(\.allBands).flatMap(\.files).map(\.address) + plan.sideFiles)
        var request = request
        request.sheet = part
        let wholes = Set(files.map { SourceAccess($0).ofFile.address })
        request.found = request.found?.filter { $0.address != nil || $0.has(oneOf: wholes) }
        var content = JobContent(
            request: request, plan: plan, fingerprint: fingerprint ?? self.fingerprint,
            owners: files.reduce(into: [:]) { $0[$1] = owner(of: $1) }, signed: signed ?? [:])
        content.inputs = inputs
        return content
    }

    /// Canonical bytes: equal contents have equal bytes.
    ///
    /// - Throws: when a number is not finite; no valid plan has one.
    public func bytes() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        var stored = self
        if compact != nil { (stored.plan.scenes, stored.plan.extents, stored.request.found) = ([], [], nil) }
        return Array(try encoder.encode(stored))
    }

    /// Reads what another node sent.
    ///
    /// - Throws: `EngineError` when the bytes are no plan, or one that no planner makes.
    public init(reading bytes: [UInt8]) throws {
        guard bytes.count <= Self.byteLimit else {
            throw EngineError(
                "plan of \(bytes.count >> 20) MB rejected; the limit is \(Self.byteLimit >> 20) MB")
        }
        do {
            self = try JSONDecoder().decode(JobContent.self, from: Data(bytes))
        } catch {
            throw EngineError("cannot read a plan: \(error); the node that made it may run another version")
        }
        do {
            if let compact { try restore(compact) } else { try plan.check(answering: request) }
            guard cut?.isSound != false else { throw EngineError("its sheets are invalid") }
        } catch {
            throw EngineError("cannot use a plan: \(error); the node that made it may run another version")
        }
    }

    /// The plan with its task keys.
    public var job: RenderPlan { job(reading: SourceLocations(signed: signed ?? [:])) }

    /// Returns the plan with its task keys, and this way to its files.
    public func job(reading sources: any SourceOpener) -> RenderPlan {
        guard let compact else {
            return RenderPlan(request: request, plan: plan, fingerprint: fingerprint, sources: sources)
        }
        return RenderPlan(
            request: request, plan: plan, fingerprint: fingerprint, sources: sources,
            givenKeys: compact.keys.compactMap { ContentHash(hexadecimal: $0) })
    }

    private mutating func restore(_ compact: Compact) throws {
        request.found = compact.found?.elements()
        guard let scenes = compact.scenes.deferredScenes(), request.found?.count == compact.found?.count,
            let extents = compact.extents.elements(),
            compact.estimates.count == plan.tasks.count, compact.keys.count == plan.tasks.count,
            compact.keys.allSatisfy({ ContentHash(hexadecimal: $0) != nil })
        else { throw EngineError("its scenes or keys are damaged") }
        (plan.scenes, plan.extents) = (scenes, extents)
        try plan.outline.check(answering: request, inAnyOrder: true)
    }
}
