import Basics
import Hummingbird
import NodeRuntime
import Plans
import Projection
import Requests
import Threads
import Vectors

// The routes that convert an uploaded vector file into the GeoJSON that a job request takes as fields or
// clip.

extension WebServer {
    func addShapeRoutes(to router: Router<BasicRequestContext>) {
        router.post("processes/mosaic/fields") { request, _ in
            var options = MosaicRequest()
            let query = { request.uri.queryParameters.get($0) as String? }
            (options.fieldLayer, options.fieldCRS, options.fieldID) = (
                query("field_layer"), query("field_crs"), query("field_id")
            )
            (options.fieldPlace, options.radius) = (
                query("field_place").map(ArgumentText.list), query("radius").flatMap { Double($0) }
            )
            return try await self.shapes(request, fieldsOf: options) { [options] bytes in
                let file = try FieldFile.read(uploaded: bytes, for: options)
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
        _ request: Request, fieldsOf options: MosaicRequest? = nil,
        read: @escaping @Sendable ([UInt8]) throws -> ShapesAnswer
    ) async throws -> Response {
        let bytes = try await collect(request, within: .file(bytes: MosaicRequest.maxFieldsBytes))
        do {
            return try Self.json(
                try await node.previews.decode(upload: bytes, fieldsOf: options) { try read(bytes) })
        } catch let shortage as MemoryShortage {
            throw Problem(shortage)
        } catch let error as RasterError {
            throw Problem(.badRequest, "cannot read the file: \(error)")
        }
    }

    private struct ShapesAnswer: Encodable {
        /// The geometry for the job request.
        let geojson: String
        /// The geometry in degrees for display, if `geojson` is in another CRS.
        var degrees: String?
        /// The attribute columns; the first holds the fields' names.
        var columns: [String] = []
        var warnings: [String] = []
        /// Messages about the choices made in reading the file, such as its layer and CRS.
        var notes: [String]?
    }
}
