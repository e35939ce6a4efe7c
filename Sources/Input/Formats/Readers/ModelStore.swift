import Basics
import Blobs
import Files
import Foundation
import Models
public import Requests
import Synchronization
import Threads

/// Loads trained ONNX models, and caches the most recent ones for planning and for all tasks.
public enum ModelStore {
    package static let maxFileBytes = 1 << 30
    private static let maxCachedBytes = 64 << 20

    private typealias Loaded = (digest: String, model: Model, loadingBytes: Int)

    /// The loaded models by their digests.
    private static let cache = SharedCache<String, Loaded>(limit: maxCachedBytes, yieldsMemory: true)

    /// Reads a model for a plan.
    ///
    /// - Throws: `RasterError` when it cannot be read or used.
    public static func planned(_ name: String, at source: String, from sources: any SourceOpener) throws
        -> PlannedModel
    {
        let (digest, model, bytes) = try read(name, at: source, from: sources)
        var planned = PlannedModel(source: source, digest: digest, signature: model.signature)
        planned.loadingBytes = bytes < 4 << 20 ? nil : bytes
        return planned
    }

    /// - Throws: `RasterError`, also when a file has changed since it was planned.
    package static func evaluators(of models: [String: PlannedModel]?, from sources: any SourceOpener) throws
        -> ModelEvaluators
    {
        try (models ?? [:]).reduce(into: [:]) { all, entry in
            let (name, planned) = entry
            let (digest, model, _) =
                try cache[planned.digest] ?? read(name, at: planned.source, from: sources)
            guard digest == planned.digest, model.signature == planned.signature else {
                throw RasterError(
                    "the file of model \(name) has changed since the job was planned; start a new job")
            }
            all[name] = model
        }
    }

    /// Reads a model to evaluate it outside a job.
    public static func evaluator(at path: String) throws -> (
        model: any ModelEvaluator, signature: ModelSignature
    ) {
        let model = try read("file", at: path, from: SourceLocations()).model
        return (model, model.signature)
    }

    private static func read(_ name: String, at source: String, from sources: any SourceOpener) throws
        -> Loaded
    {
        let purpose = "loading model \(name)"
        return try MemoryAccount.holding(0, for: purpose) {
            try read(name, at: source, from: sources) { try MemoryAccount.reserve($0, for: purpose) }
        }
    }

    private static func read(
        _ name: String, at source: String, from sources: any SourceOpener, reserve: (Int) throws -> Void
    ) throws -> Loaded {
        var reserved = 3 * source.utf8.count
        let errorPrefix =
            "cannot use model \(name)" + (PlannedModel.isAddress(source) ? " (\(source.onOneLine))" : "")
        var bytes: [UInt8] = []
        if PlannedModel.isAddress(source) {
            let file = try sources.access(to: SourceFile(address: source))
            if !Location(fileOf: source).isOnDisk { VirtualFile.revalidate(file) }
            let size = VirtualFile.status(file)?.size ?? 0
            // Loading a random forest takes 2.75 times its file size. Reserving all of it at once keeps two
            // loads from waiting for each other.
            reserved = size > maxFileBytes ? 0 : size * 11 / 4
            try reserve(reserved)
            bytes.reserveCapacity(min(size, maxFileBytes))
            try VirtualFile.forEachPiece(of: file, bytes: 4 << 20) { piece in
                guard max(size, bytes.count + piece.count) <= maxFileBytes else {
                    throw RasterError(
                        "\(errorPrefix): it is larger than \(maxFileBytes >> 20) MiB; "
                            + "train fewer or shallower trees"
                    )
                }
                bytes += piece
            }
        } else {
            try reserve(reserved)
            bytes = Array(
                Data(base64Encoded: String(source.dropFirst(PlannedModel.inlinePrefix.count))) ?? Data())
        }
        let digest = ContentHash(of: bytes).description
        if let known = cache[digest] { return known }
        let needed = max(reserved, bytes.count + bytes.withUnsafeBytes(Model.compilingBytes))
        try reserve(needed - reserved)
        do {
            let model = try bytes.withUnsafeBytes(Model.init)
            cache.insert((digest, model, needed), for: digest, cost: max(1 << 20, model.signature.bytes))
            return (digest, model, needed)
        } catch { throw RasterError("\(errorPrefix): \(error)") }
    }
}

/// The models of one plan, read when the first pixel needs them. A failure is not remembered.
package final class PlanModels: Sendable {
    private let loaded = Mutex<ModelEvaluators?>(nil)

    package init() {}

    package func use(_ models: ModelEvaluators) { loaded.withLock { $0 = models } }

    package func unload() { _ = loaded.withLockIfAvailable { $0 = nil } }

    package func get(of models: [String: PlannedModel]?, from sources: any SourceOpener) throws
        -> ModelEvaluators
    {
        try loaded.withLock { loaded in
            let all = try loaded ?? ModelStore.evaluators(of: models, from: sources)
            loaded = all
            return all
        }
    }
}
