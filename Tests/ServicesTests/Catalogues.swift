import Basics
import Foundation
import HTTP
import Requests
import TestSupport

@testable import Services

// These fixtures build the requests and mock STAC responses of the catalogue search tests.

/// Returns the JSON of a STAC item for Sentinel-2 tile 33TWM.
func item(
    _ id: String, _ time: String, cloud: Double? = 10, collection: String = "sentinel-2-l2a",
    files: String = "https://files.example.org", bands: [String] = ["red", "nir", "scl"]
) -> String {
    let assets = bands.map { "\"\($0)\": {\"href\": \"\(files)/\(id)/\($0).tif\"}" }.joined(separator: ", ")
    let clouds = cloud.map { ", \"eo:cloud_cover\": \($0)" } ?? ""
    return """
        {"type": "Feature", "id": "\(id)", "collection": "\(collection)", "bbox": [15, 46, 16, 47],
         "properties": {"datetime": "\(time)", "grid:code": "MGRS-33TWM"\(clouds)}, "assets": {\(assets)}}
        """
}

/// Returns one page of search results.
func page(_ items: [String], next: String? = nil) -> MockServer.Answer {
    let links = next.map { ", \"links\": [{\"rel\": \"next\", \"href\": \"\($0)\"}]" } ?? ""
    return .json("{\"type\": \"FeatureCollection\", \"features\": [\(items.joined(separator: ","))]\(links)}")
}

/// Returns a response that lists collections.
func collections(_ names: String...) -> MockServer.Answer {
    .json("{\"collections\": [\(names.map { "{\"id\": \"\($0)\"}" }.joined(separator: ","))]}")
}

/// Returns an HTTP client that retries once, after a short pause.
func fastRetryClient() -> HTTPClient {
    var http = HTTPClient()
    (http.policy.maxAttempts, http.policy.firstPause) = (2, 0.01)
    return http
}

extension SceneSearch {
    /// Creates a search whose only services are `names`, all on loopback. Its clock is at noon on 2024-09-01.
    init(
        _ names: String..., at address: String, environment: [String: String] = [:],
        change: (inout SceneService) -> Void = { _ in }
    ) {
        let services = names.map { name in
            var service = SceneService.builtIn.first { $0.name == name } ?? SceneService(name: name, url: "")
            (service.url, service.files) = (address, service.files == nil ? nil : address)
            change(&service)
            return service
        }
        self.init(
            ServiceList(services), environment: environment, http: fastRetryClient(),
            now: Timestamp.seconds("2024-09-01T12:00:00Z") ?? 0)
    }
}

/// NDVI of a place in tile 33TWM.
func request(_ stac: String, _ datetime: String? = nil, maxCloud: Double? = nil) throws -> MosaicRequest {
    var request = MosaicRequest()
    request.area = place
    var query = SceneQuery(stac: stac)
    (query.datetime, query.maxCloud) = (try datetime.map { try DateRange($0) }, maxCloud)
    request.search = query
    return request
}

let place = Area(west: 15.2, south: 46.2, east: 15.3, north: 46.3)
