import Foundation
import HTTP
import Mosaic
import Scenes

/// Signs files with the addresses that EarthDaily gives for each item: good for half a day.
struct SignedItems: SceneSigner {
    let catalogue: Catalogue
    private let items = Lease<[String: String]>()

    init(_ catalogue: Catalogue) { self.catalogue = catalogue }

    private static let lifetime = 12.0 * 3600

    private struct Item: Decodable {
        struct Asset: Decodable { let alternate: Ways? }
        struct Ways: Decodable { let download: Way? }
        struct Way: Decodable { let href: String? }

        let assets: [String: Asset]
    }

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let term = try await items.value(of: "\(file.collection)/\(file.scene)", isRefused: isRefused) {
            try await ask(for: file)
        }
        guard let href = term.value[file.asset] else { return SignedAddress(url: file.href) }
        return SignedAddress(url: href, ends: term.ends)
    }

    /// The signed addresses of an item's assets.
    private func ask(for file: FoundFile) async throws -> (value: [String: String], ends: Date) {
        let name = catalogue.service.name
        var request = HTTPRequest(catalogue.address(ofItem: file.scene, in: file.collection))
        request.fields["X-Signed-Asset-Urls"] = "True"
        let began = Date()
        let answer: HTTPAnswer
        do { answer = try await catalogue.send(request, catalogue.http) } catch let error as HTTPError {
            throw ServiceError(error, from: name)
        }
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
