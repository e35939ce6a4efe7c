import Cluster
import Foundation
import Hummingbird
import Logging
import NodeRuntime
import NodeState
import Platform
import Requests
import Sample
import ShareWeb
import Synchronization
import TestSupport
import Testing

@testable import Web

/// A test fixture: a node that has finished an NDVI job on synthetic granules in a temporary folder, and its
/// HTTP API without a socket.
final class FinishedMosaic: Sendable {
    let node: ClusterNode
    let server: WebServer
    let job: String
    private let folder: String

    init(
        size: Int = 64, sheets: Int? = nil, origins: [String] = [], granules: Int = 1,
        store: StoreSettings? = nil,
        change: @Sendable (inout MosaicRequest) -> Void = { _ in }
    ) async throws {
        folder = NSTemporaryDirectory() + "arbutus-web-" + UUID().uuidString
        let scenes = try SampleWriter(
            SampleOptions(outputFolder: folder + "/scenes", size: size, granules: granules)
        ).write { _ in }
        var logger = Logger(label: "web test")
        logger.logLevel = .critical
        var setup = NodeSetup(
            data: folder + "/node", listen: Address("127.0.0.1:0"), seeds: [],
            secret: [UInt8](repeating: 5, count: 32), limits: MachineLimits(threads: 1, memory: 1 << 30),
            outputs: folder + "/mosaics", logger: logger)
        setup.store = store
        node = try ClusterNode(setup)
        server = WebServer(
            node, host: "127.0.0.1", port: 0, access: AccessRules(origins: origins), parts: [ShareRoutes()],
            logger: logger)
        _ = try await node.start()
        var request = MosaicRequest()
        (request.scenes, request.indices) = (scenes, ["ndvi"])
        request.sheets = sheets
        change(&request)
        job = "\(try await node.submit(request).id)"
        let id = try unwrap(JobID(job))
        try await eventually("the mosaic is complete") { await node.job(id)?.outputs != nil }
    }

    /// The arguments for tests that run both on a single file and on a mosaic in sheets.
    static let sheetSizes: [Int?] = [nil, 512]

    /// Hands `body` a client of the API; then the node ends.
    ///
    /// - Parameter size: the side of a granule in pixels. Two neighbours of 300 pixels need two sheets.
    static func withClient(
        size: Int = 64, sheets: Int? = nil, origins: [String] = [], granules: Int = 1,
        store: StoreSettings? = nil,
        change: @Sendable (inout MosaicRequest) -> Void = { _ in },
        _ body: @escaping @Sendable (RouterClient, FinishedMosaic) async throws -> Void
    ) async throws {
        let mosaic = try await FinishedMosaic(
            size: size, sheets: sheets, origins: origins, granules: granules, store: store, change: change)
        try await body(RouterClient(mosaic.server), mosaic)
        try await mosaic.end()
    }

    fileprivate func end() async throws {
        await node.shutDown()
        try FileManager.default.removeItem(atPath: folder)
    }
}

/// Lets the tests of one serialized suite read the same mosaics, and ends their nodes after the last test.
struct SharedMosaics: SuiteTrait, TestScoping {
    /// The mosaics that tests have asked for, by the size of their sheets.
    private static let mosaics = Mutex<[Int?: FinishedMosaic]>([:])

    /// Hands `body` a client for a mosaic of one granule of 512 pixels. It must not change the node's state.
    static func withClient(
        sheets: Int? = nil, _ body: (RouterClient, FinishedMosaic) async throws -> Void
    ) async throws {
        let mosaic =
            if let known = mosaics.withLock({ $0[sheets] }) { known } else {
                try await FinishedMosaic(size: 512, sheets: sheets)
            }
        mosaics.withLock { $0[sheets] = mosaic }
        try await body(RouterClient(mosaic.server), mosaic)
    }

    func provideScope(
        for test: Test, testCase: Test.Case?, performing runTests: @Sendable () async throws -> Void
    ) async throws {
        try await runTests()
        for mosaic in Self.mosaics.withLock({ exchange(&$0, with: [:]) }).values { try await mosaic.end() }
    }
}
