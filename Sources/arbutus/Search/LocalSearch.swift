import Engine
import Foundation
import Mosaic
import Raster
import Scenes
import Services
import Threads

extension SearchOptions {
    /// The services of this user's settings.
    ///
    /// - Throws: `SettingsError` when a setting is wrong.
    func services(_ environment: [String: String] = ProcessInfo.processInfo.environment) throws -> ServiceList
    {
        var table = SettingsTable(known: NodeSettings.known)
        if let file = config ?? Self.usualFile(environment) {
            try table.lay(yaml: SettingsFile.text(file), from: file)
        }
        try table.lay(environment: environment)
        table.services.list.boundRequests()
        return table.services.list
    }

    private static func usualFile(_ environment: [String: String]) -> String? {
        let folder =
            environment["XDG_CONFIG_HOME"].flatMap { $0.hasPrefix("/") ? $0 : nil }
            ?? environment["HOME"].map { "\($0)/.config" }
        guard let file = folder.map({ "\($0)/arbutus/config.yaml" }) else { return nil }
        return FileManager.default.fileExists(atPath: file) ? file : nil
    }

    /// The request with the scenes of its search.
    ///
    /// - Parameters:
    ///   - cluster: whom to ask for the nodes' own scenes.
    ///   - isForJob: keep only what a job on this machine reads.
    /// - Throws: a sentence when nothing is found; `JobCancelled` after Ctrl-C.
    func find(_ request: MosaicRequest, on cluster: ClientOptions, isForJob: Bool) throws -> MosaicRequest {
        let bands = isForJob ? try request.neededBands() : nil
        guard request.search?.asksNodes != true || request.found != nil else {
            let area = try request.searchedArea(SceneOwners())
            do {
                return try area.search(for: request) {
                    SettledRequest(try cluster.find($0, in: $1, bands: bands, readsHere: isForJob))
                }.request
            } catch is ClientStopped {
                throw JobCancelled()
            }
        }
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        let area = try request.searchedArea(SceneOwners())
        let outcome = try area.search(for: request) { request, part in
            let own = try Self.interruptibly { try await search.find(request, in: part, bands: bands) }
            return SettledRequest(own.request, notes: own.notes)
        }
        // The plan of a job says these again.
        let warnings = isForJob ? (outcome.request.found ?? []).flatMap { $0.warnings ?? [] } : []
        for note in outcome.notes where !warnings.contains(note) {
            Terminal.say("arbutus: " + Terminal.printable(note))
        }
        return outcome.request
    }

    /// The request with the scenes of its search, and who signs their files; without a search as it is.
    ///
    /// - Throws: as `find`; `CredentialsMissing` when the files could not be read.
    func settled(
        _ request: MosaicRequest, on cluster: ClientOptions
    ) throws -> (request: MosaicRequest, signer: (any FileSigner)?) {
        guard let query = request.search else { return (request, nil) }
        let found = request.wantsSearch ? try find(request, on: cluster, isForJob: true) : request
        guard !query.asksNodes else { return (found, nil) }
        let search = SceneSearch(try services(), environment: ProcessInfo.processInfo.environment)
        let signatures = FileSignatures(search)
        for name in Set((found.found ?? []).map { $0.service ?? query.stac }) { try signatures.check(name) }
        return (found, ServiceSigner(signatures))
    }

    /// Who signs the files of the request's search, for a process that may not search itself.
    ///
    /// - Throws: `SettingsError` when a setting is wrong.
    func signer(for request: MosaicRequest) throws -> (any FileSigner)? {
        guard request.search?.asksNodes == false else { return nil }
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
    /// Lets this process ask file servers for no more at a time than the settings say.
    func boundRequests() {
        for service in services {
            guard let host = service.fileHost, let connections = service.connections else { continue }
            ServerReads.shared.limit(host, to: connections)
        }
    }
}

extension SceneSearch {
    /// The search as a node does it, on a thread that may wait.
    var forNodes: SceneSearching {
        { request, area, bands in
            do {
                let outcome = try Awaited.run { try await find(request, in: area, bands: bands) }
                return SettledRequest(outcome.request, notes: outcome.notes)
            } catch let error as ServiceError where error.mayPass {
                throw SearchDelay("\(error)")
            }
        }
    }
}

/// Signs files on threads that may wait.
struct ServiceSigner: FileSigner {
    private let signatures: FileSignatures

    init(_ signatures: FileSignatures) { self.signatures = signatures }

    func isOpen(_ stac: String) -> Bool { signatures.isOpen(stac) }

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        do {
            return try Awaited.run { try await signatures.sign(file, isRefused: isRefused) }
        } catch let error as ServiceError {
            throw RasterError(
                "cannot read \(file.href): \(error)", error.mayPass ? .unreachable : .refused(status: 401))
        }
    }
}

/// Shows services and their scenes, on threads that may wait.
struct ServiceCatalogues: SceneCatalogues {
    private let search: SceneSearch

    init(_ search: SceneSearch) { self.search = search }

    var states: [SceneServiceState] { search.states }

    func quickLook(of scene: SceneName) throws -> QuickLook {
        try Awaited.run { try await search.quickLook(of: scene) }
    }
}
