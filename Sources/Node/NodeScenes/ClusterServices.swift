package import Basics
package import Catalogues
package import Cluster
package import Engine
import Foundation
package import Requests
package import Scenes
import Synchronization
package import Threads
package import Transfers
import Wire

/// Searches catalogues and signs file URLs, through whichever node has the credentials.
///
/// All nodes use the first capable node for signing, because a service would refuse token requests from every
/// node of a cluster.
package final class ClusterServices: FileSigner {
    private let localID: NodeID
    private let peers: any PeerFiles
    private let clock: NodeClock
    /// The other members that are alive.
    let members: @Sendable () -> [NodeID]
    /// Asks catalogues with this node's own services and credentials.
    private let search: SceneSearching
    /// Signs URLs with this node's credentials, or is nil if the node cannot sign.
    private let signer: (any FileSigner)?
    /// Lists this node's services and their thumbnails, if it has any.
    let catalogues: (any SceneCatalogues)?
    /// The names of the services in this node's settings.
    private let names: Set<String>
    private let lastCredentialFailure = Mutex<NodeClock.Instant?>(nil)

    /// The size limit of a response in bytes. Ten thousand scenes take a tenth of it.
    private static let answerLimit = 64 << 20

    package init(
        localID: NodeID, peers: any PeerFiles, clock: NodeClock, members: @escaping @Sendable () -> [NodeID],
        search: SceneSearching?, signer: (any FileSigner)?, catalogues: (any SceneCatalogues)? = nil
    ) {
        self.localID = localID
        self.peers = peers
        self.clock = clock
        self.members = members
        self.signer = signer
        self.catalogues = catalogues
        names = Set(catalogues?.states.map(\.name) ?? [])
        self.search =
            search ?? { _, _, _ in
                throw CredentialsMissing("this node cannot search catalogues; submit the job to another node")
            }
    }

    /// Returns whether a request has failed since `began` because no live node had the credentials. A node
    /// with them may still join.
    package func lackedCredentials(since began: NodeClock.Instant) -> Bool {
        lastCredentialFailure.withLock { $0.map { $0 >= began } ?? false }
    }

    /// Returns whether a service name is unknown here, so that only another node's settings could define it.
    func lacks(_ service: String) -> Bool {
        !names.isEmpty && !names.contains(service) && !names.contains(service.lowercased())
            && service != SceneQuery.nodes && !service.contains("://")
    }

    // MARK: Searching

    /// Runs a request's search on this node, or on one that has the settings and credentials for it.
    ///
    /// - Throws: an error; `TransientSearchError` when a later attempt may succeed.
    package func find(_ request: MosaicRequest, in area: Area, bands: Set<String>) throws -> SearchedRequest {
        func askOthers() throws -> SearchedRequest? {
            let question = ServiceQuestion(
                search: .init(
                    request: request, area: area, bands: bands.sorted(), scope: request.search?.scope))
            for node in members().sorted() {
                let answer = try answer(of: node, to: question)
                if let excess = answer?.excess { throw excess }
                if let failure = answer?.failure {
                    throw answer?.passes == true ? TransientSearchError(failure) : RequestError(failure)
                }
                if let found = answer?.settled { return found }
            }
            return nil
        }
        let isUnknown = request.search?.services.contains(where: lacks) == true
        if isUnknown, let found = try askOthers() { return found }
        do {
            return try search(request, area, bands)
        } catch let missing as CredentialsMissing {
            if let found = try askOthers() { return found }
            throw TransientSearchError(noteMissingCredentials(missing))
        } catch let error as RequestError where isUnknown && !members().isEmpty {
            throw RequestError(
                "\(error); no other reachable node has the settings and credentials for this service")
        }
    }

    // MARK: Signing

    package func isOpen(_ stac: String) -> Bool { signer?.isOpen(stac) ?? false }

    package func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        var missing = CredentialsMissing(
            lacks(file.stac)
                ? "this node lacks the settings of the service \(file.stac.quoted)"
                : "this node cannot sign file URLs")
        for node in (members() + [localID]).sorted() {
            if node == localID {
                guard let signer, !lacks(file.stac) else { continue }
                do {
                    return try signer.sign(file, isRefused: isRefused)
                } catch let error as CredentialsMissing {
                    missing = error
                    continue
                }
            }
            let answer = try answer(
                of: node, to: ServiceQuestion(sign: .init(file: file, isRefused: isRefused)))
            if let failure = answer?.failure {
                throw RasterError(failure, answer?.passes == true ? .unreachable : .refused(status: 401))
            }
            if let signed = answer?.signed { return signed }
        }
        throw RasterError("cannot read \(file.href): \(noteMissingCredentials(missing))", .unreachable)
    }

    private func noteMissingCredentials(_ missing: CredentialsMissing) -> String {
        lastCredentialFailure.withLock { $0 = clock.now }
        return "\(missing) (no other reachable node has them either)"
    }

    // MARK: Questions between nodes

    /// Queries another node. The answer is nil or empty if the node is unreachable or lacks the credentials.
    func answer(of node: NodeID, to question: ServiceQuestion) throws -> ServiceAnswer? {
        let call = PeerCall<ServiceAnswer>(
            .service(try PeerJSON.encode(question)), limit: Self.answerLimit,
            isPatient: question.search != nil)
        let source = "the catalogue \(question.services.joined(separator: " or ")) through node \(node)"
        let wait = Inquiry.OpenWait(.read(source: source))
        do {
            // This inquiry waits for what the other node waits for, and advances with it.
            return try peers.call(call, on: node) { progress in
                if progress.wait == nil { Inquiry.current?.advance() }
                switch progress.wait {
                case nil, .read: wait?.change(to: .read(source: source))
                case let other?: wait?.change(to: other)
                }
                return true
            }
        } catch is BulkFailure {
            return nil
        }
    }

    /// Answers another node, with this node's own credentials alone.
    ///
    /// - Throws: `DecodingError` when it asks in a way that this version does not know.
    package func answer(_ bytes: [UInt8]) throws -> ServiceAnswer {
        let question = try PeerJSON.decode(ServiceQuestion.self, from: bytes)
        var answer = ServiceAnswer()
        let named = question.services
        guard !named.contains(where: lacks) else { return answer }
        // The pool that serves other nodes replaces a thread that waits for a catalogue.
        if Inquiry.current == nil { Waits.announce(named.first.map { .read(source: $0) }) }
        defer { Waits.announce(nil) }
        do {
            if let wanted = question.search {
                var request = wanted.request
                request.search?.scope = wanted.scope ?? .job
                answer.settled = try search(request, wanted.area, Set(wanted.bands))
            } else if let wanted = question.sign, let signer {
                answer.signed = try signer.sign(wanted.file, isRefused: wanted.isRefused)
            } else if let wanted = question.look {
                answer.look = try catalogues?.quickLook(of: wanted).bytes
            } else if let wanted = question.collections {
                answer.collections = try catalogues?.collections(wanted)
            } else if question.asksStates == true {
                answer.states = catalogues?.states
            }
        } catch is CredentialsMissing {
            // An empty answer makes the requester try the next node.
            return ServiceAnswer()
        } catch {
            answer.failure = "\(error)"
            answer.excess = error as? TooManyScenes
            answer.passes =
                error is TransientSearchError || error is InquiryFailure
                || (error as? RasterError)?.failure?.isTransient == true
        }
        return answer
    }
}

/// A request from a node that lacks credentials. Exactly one field is set.
struct ServiceQuestion: Codable {
    struct Search: Codable {
        let request: MosaicRequest
        let area: Area
        let bands: [String]
        let scope: SceneQuery.Scope?
    }

    struct Signature: Codable {
        let file: FoundFile
        let isRefused: Bool
    }

    var search: Search?
    var sign: Signature?
    /// The scene whose thumbnail is requested.
    var look: SceneName?
    var asksStates: Bool?
    var collections: CollectionQuery?

    /// The names of the services that the question is about.
    var services: [String] {
        search?.request.search?.services
            ?? [sign?.file.stac, look?.service, collections?.service].compactMap(\.self)
    }
}

/// The response, in which no field is set if this node lacks the credentials too.
package struct ServiceAnswer: Codable, Sendable {
    /// The request with the scenes that the search found.
    var settled: SearchedRequest?
    var signed: SignedAddress?
    /// The bytes of an image.
    var look: Data?
    var states: [SceneServiceState]?
    var collections: [SceneCollection]?
    /// The service's error message.
    var failure: String?
    /// Whether the failure is transient.
    var passes: Bool?
    /// Is set if the search failed because it matches too many scenes.
    var excess: TooManyScenes?
}
