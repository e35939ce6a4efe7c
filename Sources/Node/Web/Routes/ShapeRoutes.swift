import Hummingbird
import Mosaic
import Raster
import Vectors

// A browser has files, and a request takes GeoJSON: the node reads the one and answers with the other.

extension WebServer {
    func addShapeRoutes(to router: Router<BasicRequestContext>) {
        router.post("processes/mosaic/fields") { request, _ in
            var choice = MosaicRequest()
            let query = { request.uri.queryParameters.get($0) as String? }
            (choice.fieldLayer, choice.fieldCRS, choice.fieldID) = (
                query("field_layer"), query("field_crs"), query("field_id")
            )
            (choice.fieldPlace, choice.radius) = (
                query("field_place").map(ArgumentText.list), query("radius").flatMap { Double($0) }
            )
            return try await self.shapes(request) { [choice] bytes in
                let file = try FieldFile.read(uploaded: bytes, for: choice)
                return ShapesAnswer(
                    geojson: try file.geoJSON(), degrees: try file.geoJSONInDegrees(),
                    columns: [file.nameProperty] + file.kept.map(\.name).filter { $0 != file.nameProperty },
                    warnings: file.warnings,
                    notes: [FieldOutlines.naming(by: file.nameColumn ?? "")] + file.notes)
            }
        }
        router.post("processes/mosaic/clip") { request, _ in
            try await self.shapes(request) { ShapesAnswer(geojson: try Clip.read(uploaded: $0).text) }
        }
    }

    private func shapes(
        _ request: Request, read: @escaping @Sendable ([UInt8]) throws -> ShapesAnswer
    ) async throws -> Response {
        let bytes = try await collect(request, within: .file(bytes: MosaicRequest.largestFields))
        do {
            return try Self.json(try await decoding(0) { try read(bytes) })
        } catch let error as RasterError {
            throw Problem(.badRequest, "cannot read the file: \(error)")
        }
    }

    private struct ShapesAnswer: Encodable {
        /// What a request takes.
        let geojson: String
        /// The same for a map, where that is in another system.
        var degrees: String?
        /// Those of fields; the first has their names.
        var columns: [String] = []
        var warnings: [String] = []
        /// What was chosen in reading fields.
        var notes: [String]?
    }
}
