import Foundation
import HTTP
import Mosaic
import Scenes

/// Signs files in Azure's blob storage with the tokens that Planetary Computer gives for each container.
struct ContainerTokens: SceneSigner {
    let catalogue: Catalogue
    /// Where tokens are given: `…/ACCOUNT/CONTAINER` is appended.
    let address: String
    private let tokens = Lease<String>()

    init(_ catalogue: Catalogue, at address: String) { (self.catalogue, self.address) = (catalogue, address) }

    private struct Answer: Decodable {
        let token: String
        let expiry: String

        enum CodingKeys: String, CodingKey {
            case token
            case expiry = "msft:expiry"
        }
    }

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        guard let container = container(of: file.href) else { return SignedAddress(url: file.href) }
        let term = try await tokens.value(of: container, isRefused: isRefused) {
            try await ask(for: container)
        }
        var signed = SignedAddress(url: "\(file.href)?\(term.value)", ends: term.ends)
        let name = catalogue.service.name
        signed.remedy =
            "\(name) issued a token for it that its store does not take: try again later, or check "
            + "sources.\(name).tokens"
        return signed
    }

    /// `ACCOUNT/CONTAINER` of a file that a token opens; nil for files elsewhere and signed ones.
    func container(of href: String) -> String? {
        guard let parts = URLComponents(string: href), let host = parts.host?.lowercased(), parts.query == nil
        else { return nil }
        let folders = parts.path.split(separator: "/").map(String.init)
        if host.hasSuffix(".blob.core.windows.net"), let account = host.split(separator: ".").first {
            return folders.first.map { "\(account)/\($0)" }
        }
        // A storage service without names of its own has the account in the path.
        guard host == URLComponents(string: address)?.host?.lowercased(), folders.count > 2 else {
            return nil
        }
        return folders.prefix(2).joined(separator: "/")
    }

    private func ask(for container: String) async throws -> (value: String, ends: Date) {
        let name = catalogue.service.name
        let answer: HTTPAnswer
        do {
            answer = try await catalogue.send(HTTPRequest("\(address)/\(container)"), catalogue.http)
        } catch let error as HTTPError {
            throw ServiceError(error, from: "\(name) for a token")
        }
        guard answer.status == 200 else {
            let isLocked = [401, 403].contains(answer.status)
            throw ServiceError(
                "\(name) did not issue a token for \(container) (status \(answer.status)); "
                    + (isLocked ? catalogue.service.keyRemedy : "try again later"),
                mayPass: HTTPClient.isBusy(answer.status))
        }
        do {
            let token = try JSONDecoder().decode(Answer.self, from: answer.body)
            guard let ends = Timestamp.seconds(token.expiry) else {
                throw ServiceError("\(name) issued a token without an expiry time; try again later")
            }
            // Its own clock counts: ours may be wrong.
            let seconds = ends - (answer.head.date ?? Date()).timeIntervalSince1970
            guard seconds > 0 else {
                throw ServiceError(
                    "\(name) issued a token for \(container) that had ended on \(Timestamp.text(ends)); try "
                        + "again later, or check sources.\(name).tokens")
            }
            return (token.token, Date() + seconds)
        } catch is DecodingError {
            throw ServiceError("\(name) did not return a token; check the setting tokens")
        }
    }
}
