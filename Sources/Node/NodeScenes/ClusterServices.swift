import Cluster
import Engine
import Foundation
import Mosaic
import Raster
import Scenes
import Synchronization
import Wire

/// Catalogues and their files by way of those nodes that have the credentials.
///
/// All nodes have their files signed by the same one, the first that can: a service that is asked for a token
/// by every node of a cluster refuses them.
final class ClusterServices: FileSigner {
    private let own: NodeID
    private let peers: any PeerFiles
    /// The other members that are alive.
    let members: @Sendable () -> [NodeID]
    /// Asks catalogues with this node's own services and credentials.
    private let search: SceneSearching
    /// The same for signatures; nil: this node signs nothing.
    private let signer: (any FileSigner)?
    /// Shows services and their scenes; nil: this node has none to show.
    let catalogues: (any SceneCatalogues)?
    /// The names of the services in this node's settings.
    private let names: Set<String>
    private let lastLack = Mutex<ContinuousClock.Instant?>(nil)

    /// Bytes of an answer at most: ten thousand scenes take a tenth.
    private static let answerLimit = 64 << 20

    init(
        own: NodeID, peers: any PeerFiles, members: @escaping @Sendable () -> [NodeID],
        search: SceneSearching?, signer: (any FileSigner)?, catalogues: (any SceneCatalogues)? = nil
    ) {
        (self.own, self.peers, self.members) = (own, peers, members)
        (self.signer, self.catalogues) = (signer, catalogues)
        names = Set(catalogues?.states.map(\.name) ?? [])
        self.search =
            search ?? { _, _, _ in
                throw CredentialsMissing("this node cannot search catalogues; submit the job to another one")
            }
    }

    /// Whether no living node had the credentials for something since `began`: one that has them may come.
    func lackedCredentials(since began: ContinuousClock.Instant) -> Bool {
        lastLack.withLock { $0.map { $0 >= began } ?? false }
    }

    /// Returns whether a service is named that only the settings of another node could have.
    func lacks(_ service: String) -> Bool {
        !names.isEmpty && !names.contains(service) && !names.contains(service.lowercased())
            && service != SceneQuery.nodes && !service.contains("://")
    }

    // MARK: Searching

    /// The request with its scenes, by this node or by one that has the settings and credentials for it.
    ///
    /// - Throws: a sentence; `SearchDelay` when it may be another one later.
    func find(_ request: MosaicRequest, in area: Area, bands: Set<String>) throws -> SettledRequest {
        func askOthers() throws -> SettledRequest? {
            let question = ServiceQuestion(search: .init(request: request, area: area, bands: bands.sorted()))
            for node in members().sorted() {
                let answer = try answer(of: node, to: question)
                if let failure = answer?.failure {
                    throw answer?.passes == true ? SearchDelay(failure) : RequestError(failure)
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
            throw SearchDelay(lack(missing))
        } catch let error as RequestError where isUnknown && !members().isEmpty {
            throw RequestError("\(error); no other reachable node has it with its credentials either")
        }
    }

    // MARK: Signing

    func isOpen(_ stac: String) -> Bool { signer?.isOpen(stac) ?? false }

    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress {
        var missing = CredentialsMissing(
            lacks(file.stac)
                ? "this node lacks the settings of the service \(file.stac.quoted)"
                : "this node cannot sign file addresses")
        for node in (members() + [own]).sorted() {
            if node == own {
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
        throw RasterError("cannot read \(file.href): \(lack(missing))", .unreachable)
    }

    private func lack(_ missing: CredentialsMissing) -> String {
        lastLack.withLock { $0 = .now }
        return "\(missing) (no other reachable node has them either)"
    }

    // MARK: Questions between nodes

    /// What another node says; nil when it cannot be reached, lacks the credentials or is of an older
    /// version, which tells of itself instead.
    func answer(of node: NodeID, to question: ServiceQuestion) throws -> ServiceAnswer? {
        let asked = BulkRequest.question(.service(Array(try JSONEncoder().encode(question))))
        do {
            let bytes = try peers.bytes(asked, from: node, limit: Self.answerLimit)
            let answer = try JSONDecoder().decode(ServiceAnswer.self, from: Data(bytes))
            // Releases up to 0.5.0 fail in these words, where later ones leave the question to the next node.
            return answer.failure?.hasPrefix("unknown service") == true ? nil : answer
        } catch is BulkFailure {
            return nil
        }
    }

    /// Answers another node, with this node's own credentials alone.
    ///
    /// - Throws: `DecodingError` when it asks in a way that this version does not know.
    func answer(_ bytes: [UInt8]) throws -> ServiceAnswer {
        let question = try JSONDecoder().decode(ServiceQuestion.self, from: Data(bytes))
        var answer = ServiceAnswer()
        let named =
            question.search?.request.search?.services
            ?? [question.sign?.file.stac, question.look?.service].compactMap(\.self)
        guard !named.contains(where: lacks) else { return answer }
        do {
            if let wanted = question.search {
                answer.settled = try search(wanted.request, wanted.area, Set(wanted.bands))
            } else if let wanted = question.sign, let signer {
                answer.signed = try signer.sign(wanted.file, isRefused: wanted.isRefused)
            } else if let wanted = question.look {
                answer.look = try catalogues?.quickLook(of: wanted).bytes
            } else if question.asksStates == true {
                answer.states = catalogues?.states
            }
        } catch is CredentialsMissing {
            // An answer that is empty: the other node asks the next one.
            return ServiceAnswer()
        } catch {
            answer.failure = "\(error)"
            answer.passes = error is SearchDelay || (error as? RasterError)?.failure?.passes == true
        }
        return answer
    }
}

/// What a node that lacks credentials asks of another: one of these.
struct ServiceQuestion: Codable {
    struct Search: Codable {
        let request: MosaicRequest
        let area: Area
        let bands: [String]
    }

    struct Signature: Codable {
        let file: FoundFile
        let isRefused: Bool
    }

    var search: Search?
    var sign: Signature?
    /// Whose small picture is wanted.
    var look: SceneName?
    var asksStates: Bool?
}

/// The answer; without any of these the node has no credentials either.
struct ServiceAnswer: Codable {
    var settled: SettledRequest?
    var signed: SignedAddress?
    /// The bytes of a picture.
    var look: Data?
    var states: [SceneServiceState]?
    /// Why the service gives nothing, as a sentence.
    var failure: String?
    /// Whether it may give it later.
    var passes: Bool?
}
