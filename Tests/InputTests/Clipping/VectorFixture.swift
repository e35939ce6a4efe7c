import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Files

/// A temporary folder in which tests write vector files. It is deleted on deinitialisation.
final class VectorFixture {
    let folder = NSTemporaryDirectory() + "arbutus-vectors-" + UUID().uuidString

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch {
            print("left behind: \(folder): \(error)")
        }
    }

    /// Writes a text and hands back its path.
    func file(_ name: String, _ text: String) throws -> String {
        try Data(text.utf8).write(to: URL(filePath: "\(folder)/\(name)"))
        return "\(folder)/\(name)"
    }

    /// Writes WKT geometries with a GDAL driver.
    ///
    /// - Parameter layers: the geometries of each layer, in the CRS `epsg` if one is given.
    func write(_ name: String, _ driver: String, epsg: Int32?, _ layers: [(String, [String])]) throws
        -> String
    {
        GDALRuntime.start()
        let path = "\(folder)/\(name)"
        let file = try unwrap(GDALCreate(GDALGetDriverByName(driver), path, 0, 0, 0, GDT_Unknown, nil))
        defer { GDALClose(file) }
        let system = epsg.map { code -> OGRSpatialReferenceH? in
            let system = OSRNewSpatialReference(nil)
            OSRImportFromEPSG(system, code)
            OSRSetAxisMappingStrategy(system, OAMS_TRADITIONAL_GIS_ORDER)
            return system
        }
        defer { if let system { OSRDestroySpatialReference(system) } }
        for (name, shapes) in layers {
            let layer = try unwrap(GDALDatasetCreateLayer(file, name, system ?? nil, wkbPolygon, nil))
            for shape in shapes {
                let feature = OGR_F_Create(OGR_L_GetLayerDefn(layer))
                defer { OGR_F_Destroy(feature) }
                var geometry: OGRGeometryH?
                try shape.withCString { start in
                    var text: UnsafeMutablePointer<CChar>? = UnsafeMutablePointer(mutating: start)
                    try #require(OGR_G_CreateFromWkt(&text, nil, &geometry) == OGRERR_NONE)
                }
                OGR_F_SetGeometryDirectly(feature, geometry)
                expectEqual(OGR_L_CreateFeature(layer, feature), OGRERR_NONE)
            }
        }
        return path
    }
}
