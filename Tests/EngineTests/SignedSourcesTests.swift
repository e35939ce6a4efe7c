import Files
import Formats
import Foundation
import Plans
import Render
import Requests
import Scenes
import Synchronization
import TestSupport
import Testing
import Threads

@testable import Basics
@testable import Engine
@testable import Platform

/// Tests reading files that require an expiring signed URL or an authorization header.
struct SignedSourcesTests {
    /// Makes the test server accept only requests that carry the current signature.
    private final class SignatureCheck: Sendable {
        private let signature: Mutex<String>

        init(_ signature: String) { self.signature = Mutex(signature) }

        func open(for next: String) { signature.withLock { $0 = next } }

        func responseMode(_ request: MockServer.Request) -> MockServer.ResponseMode {
            let isOpen = signature.withLock { request.target.contains("sig=\($0)") }
            // The signature is valid for GET only.
            return isOpen && request.method == "GET" ? .good : .refuse(403)
        }
    }

    /// Writes a raster of noise, so that each block needs a separate request.
    private func trial() throws -> TrialJob {
        let trial = try TrialJob().unmasked
        trial.setFormula("nir")
        (trial.request.bands, trial.request.offset) = (["nir": 1], 0)
        let noise = TinyBand(columns: 1100, rows: 600) { x, y in
            Double(1100 + (x * 7919 + y * 104_729) % 8000)
        }
        let tiled = ["TILED=YES", "COMPRESS=DEFLATE"]
        try noise.with { $0.options = tiled }.write("\(trial.folder)/nir.tif")
        return trial
    }

    private func query(_ signature: String) -> String { "?id=7&se=2026-12-21&sp=r&sig=\(signature)" }

    @Test func aNewSignatureRepeatsNoTask() throws {
        let trial = try trial()
        let gate = SignatureCheck("first")
        let server = try MockServer(serving: trial.folder) { gate.responseMode($0) }
        trial.request.scenes = [server.address + "/nir.tif" + query("first")]
        let first = try trial.run()
        expectTrue(first.summary.failures == [] && first.summary.tasksReused == 0)
        gate.open(for: "second")
        trial.request.scenes = [server.address + "/nir.tif" + query("second")]
        let second = try trial.run()
        expectEqual(second.summary.tasksReused, second.summary.tasks)
        #expect(try equal(second.values(), first.values()))
        for name in try trial.names() {
            let text = String(decoding: try second.bytes(name), as: UTF8.self)
            expectTrue(!text.containsBytes(of: "sig=") && !text.containsBytes(of: "se=2026"), "\(name)")
        }
        // Unfinished tasks use the new signature.
        trial.setFormula("nir * 0.5")
        try expectEqual(trial.run().summary.failures, [])
    }

    @Test func oneFileWithTwoSignaturesIsOneScene() throws {
        let trial = try trial()
        trial.request.scenes = ["1", "2"].map { "http://127.0.0.1:9/nir.tif" + query($0) }
        #expect(thrownMessage { try trial.run() }.contains("are the same"))
    }

    /// Issues a new signature when the previous one is refused.
    private struct Signer: SourceOpener {
        let gate: SignatureCheck

        func access(to file: SourceFile, insteadOf former: SourceAccess?) -> SourceAccess {
            let name = former == nil ? "first" : "second"
            return SourceAccess(file.address, by: .signed("\(file.address)&sig=\(name)"))
        }
    }

    @Test func aSignatureThatEndsInTheMiddleOfAJobIsRenewed() throws {
        let trial = try trial()
        let gate = SignatureCheck("first")
        let server = try MockServer(serving: trial.folder) { gate.responseMode($0) }
        trial.request.scenes = [server.address + "/nir.tif?id=7&sig=first"]
        let plan = try trial.job(edge: 512).plan
        #expect(plan.tasks.count > 3)
        let renderer = try TaskRenderer(
            plan: plan, cache: BlockCache(limit: 1 << 24), sources: CachingSourceOpener(Signer(gate: gate)))
        for task in plan.tasks {
            expectEqual(renderer.render(task)?.failures, [], "task \(task.number)")
            gate.open(for: "second")
            // So small a file is in GDAL's memory since it was opened.
            VirtualFile.forget("/vsicurl/\(server.address)/nir.tif?id=7&sig=first")
        }
        #expect(server.requests.contains { $0.target.contains("sig=second") })
        gate.open(for: "third")
        VirtualFile.forget("/vsicurl/\(server.address)/nir.tif?id=7&sig=second")
        let other = try TaskRenderer(
            plan: plan, cache: BlockCache(limit: 1 << 24), sources: Signer(gate: gate))
        expectEqual(other.render(plan.tasks[0])?.failures.first?.failure, .refused(status: 403))
    }

    /// Reads with a header that other files do not get.
    private struct BearerTokenOpener: SourceOpener {
        func access(to file: SourceFile, insteadOf former: SourceAccess?) -> SourceAccess {
            SourceAccess(file.address, options: ["GDAL_HTTP_HEADERS": "Authorization: Bearer key"])
        }
    }

    @Test func aHeaderGoesWithItsFileAlone() throws {
        let trial = try trial()
        let isGuarded = StopSignal()
        let server = try MockServer(serving: trial.folder) { request in
            !isGuarded.isSet || request.fields["authorization"] == "Bearer key" ? .good : .refuse(401)
        }
        trial.request.scenes = [server.address + "/nir.tif"]
        let plan = try trial.job().plan
        isGuarded.set()
        VirtualFile.forget("/vsicurl/\(server.address)/nir.tif")
        let cache = BlockCache(limit: 1 << 24)
        let renderer = try TaskRenderer(plan: plan, cache: cache, sources: BearerTokenOpener())
        expectEqual(renderer.render(plan.tasks[0])?.failures, [])
        expectEqual(VirtualFile.status("/vsicurl/\(server.address)/other.tif"), nil)
        expectEqual(server.requests.last?.fields["authorization"], nil)
    }

    /// Signatures travel with a plan to other nodes, but never reach a web page.
    @Test func aPlanCarriesTheSignaturesApart() throws {
        let trial = try trial()
        let gate = SignatureCheck("first")
        let server = try MockServer(serving: trial.folder) { gate.responseMode($0) }
        trial.request.scenes = [server.address + "/nir.tif" + query("first")]
        let job = try trial.job()
        let places = try unwrap(job.sources as? PlanSources).locations
        let content = JobContent(
            request: job.request, plan: job.plan, fingerprint: "test", signed: places.signed)
        let read = try JobContent(reading: content.bytes()).job
        expectTrue(read.keys == job.keys && (read.sources as? SourceLocations)?.signed == places.signed)
        let file = try unwrap(read.plan.scenes[0].bands["nir"]?.file)
        expectEqual(file.address, "/vsicurl/\(server.address)/nir.tif?id=7")
        try expectEqual(read.sources.open(file).bandCount, 1)
        // A plan without signatures has no field for them.
        let plain = try JobContent(request: job.request, plan: job.plan, fingerprint: "test").bytes()
        #expect(!String(decoding: plain, as: UTF8.self).contains("\"signed\""))
    }
}
