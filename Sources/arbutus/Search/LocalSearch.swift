import Basics
import Catalogues
import Engine
import Files
import Foundation
import Requests
import Scenes
import Services
import Threads

/// Runs a request's scene search from the command line, and sets up URL signing for the files that it finds.
extension SearchOptions {
    /// Returns the catalogue services, as configured by the user's settings file and environment.
    ///
    /// - Throws: `SettingsError` when a setting is wrong.
    func services(_ environment: [String: String] = ProcessInfo.processInfo.environment) throws -> ServiceList
    {
        var table = SettingsTable(known: NodeSettings.validValues)
        if let file = config ?? Self.defaultConfigFile(environment) {
            try table.merge(yaml: SettingsFile.text(file), from: file)
        }
        try table.merge(environment: environment)
        table.services.list.applyConnectionLimits(environment: environment)
        return table.services.list
    }

    /// Applies the configured limits on concurrent requests.
    ///
    /// - Returns: the limits for all processes that work together, by archive.
    /// - Throws: `SettingsError` when a setting is wrong, and the request names a server or a settings file.
    @discardableResult
    func applyConnectionLimits(for request: MosaicRequest) throws -> [String: Int] {
        let readsServers =
            request.search?.searchesNodes == false || request.scenes.contains { $0.contains("://") }
        let environment = ProcessInfo.processInfo.environment
        if readsServers || config != nil {
            return try services().clusterConnections(environment: environment)
        }
        guard Self.defaultConfigFile(environment) != nil else { return [:] }
        // Local items and VRTs may name servers. Most do not, so a wrong setting must not stop their jobs.
        return (try? services())?.clusterConnections(environment: environment) ?? [:]
    }

    private static func defaultConfigFile(_ environment: [String: String]) -> String? {
        let folder =
            environment["XDG_CONFIG_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
            ?? environment["HOME"].map { "\($0)/.config" }
        guard let file = folder.map({ "\($0)/arbutus/config.yaml" }) else { return nil }
        return FileManager.default.fileExists(atPath: file) ? file : nil
    }

    /// Runs the search, and returns the request with the scenes that were found.
    ///
    /// - Parameters:
    ///   - cluster: the nodes to query for `--stac nodes`.
    ///   - isForJob: keep only what a job on this machine reads.
    /// - Throws: an error if nothing is found; `JobCancelled` after Ctrl-C.
    func find(_ request: MosaicRequest, on cluster: ClientOptions, isForJob: Bool) throws -> MosaicRequest {
        let bands = isForJob ? try request.neededBands() : nil
        guard request.search?.searchesNodes != true || request.found != nil else {
            let area = try request.searchedArea(SceneProviders())
            do {
                return try area.search(for: request) {
                    SearchedRequest(try cluster.find($0, in: $1, bands: bands, readsHere: isForJob))
                }.request
            } catch is ClientStopped {
                throw JobCancelled()
            }
        }
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        let area = try request.searchedArea(SceneProviders())
        let outcome = try area.search(for: request) { request, part in
            let result = try Self.interruptibly { try await search.find(request, in: part, bands: bands) }
            return SearchedRequest(result.request, notes: result.notes)
        }
        // Skip the warnings that the job's plan will repeat.
        let warnings = isForJob ? (outcome.request.found ?? []).flatMap { $0.warnings ?? [] } : []
        for note in outcome.notes where !warnings.contains(note) {
            Terminal.say("arbutus: " + Terminal.printable(note))
        }
        return outcome.request
    }

    /// Runs the request's search, if it has one, and returns the result with a signer for its files.
    ///
    /// - Throws: as `find`; `CredentialsMissing` when the files could not be read.
    func resolveSearch(
        _ request: MosaicRequest, on cluster: ClientOptions
    ) throws -> (request: MosaicRequest, signer: (any FileSigner)?) {
        let request = try cluster.openResults(of: request)
        guard let query = request.search else {
            try applyConnectionLimits(for: request)
            return (request, nil)
        }
        let found = request.hasPendingSearch ? try find(request, on: cluster, isForJob: true) : request
        guard !query.searchesNodes else { return (found, nil) }
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        let signatures = FileSignatures(search)
        for name in Set((found.found ?? []).map { $0.service ?? query.stac }) { try signatures.check(name) }
        return (found, ServiceSigner(signatures))
    }

    /// Samples the scenes of a request whose search has found too many.
    func survey(_ request: MosaicRequest, _ excess: TooManyScenes) throws -> SheetSurvey {
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        return try SheetSurvey(
            request, excess, providers: SceneProviders(), now: Date().timeIntervalSince1970
        ) { request, area, bands in
            SearchedRequest(
                try Self.interruptibly { try await search.find(request, in: area, bands: bands) }.request)
        }
    }

    /// Returns the URL signer for the request's catalogue, for a process that does not run the search itself.
    ///
    /// - Throws: `SettingsError` when a setting is wrong.
    func signer(for request: MosaicRequest) throws -> (any FileSigner)? {
        guard request.search?.searchesNodes == false else { return nil }
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        return ServiceSigner(FileSignatures(search))
    }

    private static func interruptibly<T: Sendable>(_ body: @escaping @Sendable () async throws -> T) throws
        -> T
    {
        do { return try AsyncWork.run(body) } catch is ClientStopped { throw JobCancelled() }
    }
}

extension ServiceList {
    /// Applies the configured limits on concurrent requests to each file server. One process never sends more
    /// than a whole cluster may.
    func applyConnectionLimits(environment: [String: String]) {
        var limits: [String: Int] = [:]
        for service in services {
            guard let host = service.fileHost, let connections = service.connections else { continue }
            limits[host.lowercased()] = connections
        }
        let shared = clusterConnections(environment: environment)
        ClusterLimit.applyLocally(shared)
        for host in services.compactMap({ $0.fileHost?.lowercased() }) {
            guard let limit = shared[host] else { continue }
            limits[host] = min(limit, limits[host] ?? ServerReads.defaultConnections)
        }
        for (host, limit) in limits { ServerReads.shared.limit(host, to: limit) }
    }
}

extension SceneSearch {
    /// A blocking form of the search, for a node's planning threads.
    var blockingSearch: SceneSearching {
        { request, area, bands in
            do {
                let outcome = try BlockingFuture.run { try await find(request, in: area, bands: bands) }
                var found = SearchedRequest(outcome.request, notes: outcome.notes, failure: outcome.failure)
                found.isShort = outcome.isShort
                return found
            } catch let error as ServiceError where error.isTransient {
                throw TransientSearchError("\(error)")
            }
        }
    }
}

/// Signs file URLs, blocking the calling thread.
struct ServiceSigner: FileSigner {
    private let signatures: FileSignatures

    init(_ signatures: FileSignatures) { self.signatures = signatures }

    func isOpen(_ stac: String) -> Bool { signatures.isOpen(stac) }

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        do {
            return try BlockingFuture.run { try await signatures.sign(file, isRefused: isRefused) }
        } catch let error as ServiceError {
            throw RasterError(
                "cannot read \(file.href): \(error)", error.isTransient ? .unreachable : .refused(status: 401)
            )
        }
    }
}

/// Provides the states of catalogue services and previews of their scenes, blocking the calling thread.
struct ServiceCatalogues: SceneCatalogues {
    private let search: SceneSearch

    init(_ search: SceneSearch) { self.search = search }

    var states: [SceneServiceState] { search.states }

    func quickLook(of scene: SceneName) throws -> QuickLook {
        try BlockingFuture.run { try await search.quickLook(of: scene) }
    }

    func collections(_ query: CollectionQuery) throws -> [SceneCollection] {
        try BlockingFuture.run { try await search.collections(query) }
    }
}
