import Basics
import Foundation
import HTTP
import Requests
import Scenes

/// Fetches the signed URLs that EarthDaily issues for the assets of each item. They are valid for 12 hours.
struct SignedItems: SceneSigner {
    let catalogue: Catalogue
    private let items = Lease<[String: String]>()

    private static let lifetime = 12.0 * 3600

    private struct Item: Decodable {
        struct Asset: Decodable { let alternate: Alternates? }
        struct Alternates: Decodable { let download: Link? }
        struct Link: Decodable { let href: String? }

        let assets: [String: Asset]
    }

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let lease = try await items.value(of: "\(file.collection)/\(file.scene)", isRefused: isRefused) {
            try await fetchURLs(for: file)
        }
        guard let href = lease.value[file.asset] else { return SignedAddress(url: file.href) }
        return SignedAddress(url: href, ends: lease.ends)
    }

    /// The signed addresses of an item's assets.
    private func fetchURLs(for file: FoundFile) async throws -> (value: [String: String], ends: Date) {
        let name = catalogue.service.name
        var request = HTTPRequest(catalogue.address(ofItem: file.scene, in: file.collection))
        request.fields["X-Signed-Asset-Urls"] = "True"
        let began = Date()
        let answer = try await catalogue.response(to: request)
        guard answer.status == 200 else { throw catalogue.refusal(answer) }
        do {
            let assets = try JSONDecoder().decode(Item.self, from: answer.body).assets
            let hrefs = assets.compactMapValues { $0.alternate?.download?.href }
            return (hrefs.filter { ServerAddress.isAllowed($0.value) }, began + Self.lifetime)
        } catch is DecodingError {
            throw ServiceError(
                "\(name) did not return the item \(RequestError.quoted(file.scene))")
        }
    }
}
