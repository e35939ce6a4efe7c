import Basics
import Foundation
import HTTP
import Scenes

/// Signs URLs in Azure Blob Storage with the SAS tokens that Planetary Computer issues for each container.
struct ContainerTokens: SceneSigner {
    let catalogue: Catalogue
    /// The URL of the token endpoint, to which `/ACCOUNT/CONTAINER` is appended.
    let address: String
    private let tokens = Lease<String>()

    init(_ catalogue: Catalogue, at address: String) {
        self.catalogue = catalogue
        self.address = address.replacing(/\/+$/, with: "")
    }

    private struct TokenResponse: Decodable {
        let token: String
        let expiry: String

        enum CodingKeys: String, CodingKey {
            case token
            case expiry = "msft:expiry"
        }
    }

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        guard let container = container(of: file.href) else { return SignedAddress(url: file.href) }
        let lease = try await tokens.value(of: container, isRefused: isRefused) {
            try await fetchToken(for: container)
        }
        var signed = SignedAddress(url: "\(file.href)?\(lease.value)", ends: lease.ends)
        let name = catalogue.service.name
        signed.remedy =
            "\(name) issued an access token, but the storage service rejects it; try again later, or check "
            + "the setting sources.\(name).tokens"
        return signed
    }

    /// Returns a file's `ACCOUNT/CONTAINER`, or nil if it is stored elsewhere or already signed.
    func container(of href: String) -> String? {
        guard let parts = URLComponents(string: href), let host = parts.host?.lowercased(), parts.query == nil
        else { return nil }
        let folders = parts.path.split(separator: "/").map(String.init)
        if host.hasSuffix(".blob.core.windows.net"), let account = host.split(separator: ".").first {
            return folders.first.map { "\(account)/\($0)" }
        }
        // A storage service without a host name per account has the account in the path.
        guard host == URLComponents(string: address)?.host?.lowercased(), folders.count > 2 else {
            return nil
        }
        return folders.prefix(2).joined(separator: "/")
    }

    private func fetchToken(for container: String) async throws -> (value: String, ends: Date) {
        let name = catalogue.service.name
        let response: BufferedResponse
        do {
            response = try await catalogue.send(HTTPRequest("\(address)/\(container)"), catalogue.http)
        } catch let error as HTTPError {
            throw ServiceError(error, from: "\(name) for a token")
        }
        guard response.status == 200 else {
            let isUnauthorised = [401, 403].contains(response.status)
            throw ServiceError(
                "\(name) did not issue a token for \(container) (status \(response.status)); "
                    + (isUnauthorised ? catalogue.service.keyRemedy : "try again later"),
                isTransient: HTTPClient.isBusy(response.status))
        }
        do {
            let token = try JSONDecoder().decode(TokenResponse.self, from: response.body)
            guard let ends = Timestamp.seconds(token.expiry) else {
                throw ServiceError("\(name) issued a token without an expiry time; try again later")
            }
            // Use the server's clock, because the local one may be wrong.
            let seconds = ends - (response.head.date ?? Date()).timeIntervalSince1970
            guard seconds > 0 else {
                throw ServiceError(
                    "\(name) issued a token for \(container) that expired on \(Timestamp.text(ends)); try "
                        + "again later, or check the setting sources.\(name).tokens"
                )
            }
            return (token.token, Date() + seconds)
        } catch is DecodingError {
            throw ServiceError("\(name) did not return a token; check the setting sources.\(name).tokens")
        }
    }
}
