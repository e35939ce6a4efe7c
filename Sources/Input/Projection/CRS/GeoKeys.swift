package import Basics
import CGDAL
import Files
import Foundation
import Synchronization

/// Converts a CRS to GeoTIFF keys and to WKT for the output files.
package enum GeoKeys {
    /// The IDs of the TIFF tags GeoKeyDirectory, GeoDoubleParams and GeoAsciiParams.
    private static let ids: Set<UInt16> = [34735, 34736, 34737]
    /// The thousands of files of a series have the same CRS.
    private static let latest = Mutex<(crs: CRS, tags: [TiffTag])?>(nil)

    /// Returns the GeoTIFF 1.1 keys of a CRS, with PixelIsArea, exactly as GDAL writes them. They are copied
    /// from a one-pixel file that GDAL writes to memory.
    ///
    /// - Throws: `RasterError` when the CRS is unknown or GeoTIFF cannot express it.
    package static func tags(for crs: CRS) throws -> [TiffTag] {
        if let known = latest.withLock({ $0 }), known.crs == crs { return known.tags }
        let text = try wkt(of: crs)
        if crs.hasRotatedPole, text.utf8.count < 2300 { return citing(text) }
        let path = Location(.memory, "arbutus-geokeys-\(UUID().uuidString).tif").path
        defer { for name in [path, path + ".aux.xml"] { VSIUnlink(name) } }
        let outcome = GDALRuntime.capturing { () -> [TiffTag]? in
            guard let driver = GDALGetDriverByName("GTiff"),
                let dataset = GDALCreate(driver, path, 1, 1, 1, GDALByte, nil)
            else { return nil }
            let accepted = GDALSetProjection(dataset, text) == CE_None
            var transform = [0.0, 1, 0, 0, 0, -1]
            GDALSetGeoTransform(dataset, &transform)
            GDALClose(dataset)
            var length: vsi_l_offset = 0
            guard accepted, let bytes = VSIGetMemFileBuffer(path, &length, 0) else { return nil }
            return TiffDirectory.firstTags(of: UnsafeRawBufferPointer(start: bytes, count: Int(length)))
        }
        let tags = (outcome.value ?? []).filter { ids.contains($0.id) }
        guard !tags.isEmpty else {
            let reason = outcome.message ?? "GDAL cannot describe it"
            throw RasterError("cannot write CRS \(crs) in a GeoTIFF: \(reason); choose another with `crs`")
        }
        latest.withLock { $0 = (crs, tags) }
        return tags
    }

    /// GeoTIFF has no keys for a rotated pole. GDAL reads any WKT from the citation of a user-defined model,
    /// where ArcGIS puts it.
    private static func citing(_ wkt: String) -> [TiffTag] {
        let text = "ESRI PE String = \(wkt)|"
        let (modelType, rasterType, citation, userDefined): (UInt16, UInt16, UInt16, UInt16) = (
            1024, 1025, 3073, 32767
        )
        let keys: [[UInt16]] = [
            [1, 1, 0, 3], [modelType, 0, 1, userDefined], [rasterType, 0, 1, 1],
            [citation, 34737, UInt16(text.utf8.count), 0],
        ]
        return [.short(34735, keys.flatMap(\.self)), .ascii(34737, text)]
    }

    /// The CRS as WKT 1 (GDAL's dialect, which every reader of side-car files knows), else WKT 2 when WKT 1
    /// cannot express it.
    ///
    /// - Throws: `RasterError` when the CRS is unknown.
    package static func wkt(of crs: CRS) throws -> String {
        let outcome = GDALRuntime.capturing { () -> String? in
            guard let reference = OSRNewSpatialReference(nil) else { return nil }
            defer { OSRRelease(reference) }
            guard load(crs.name, into: reference) else { return nil }
            for format in ["FORMAT=WKT1_GDAL", "FORMAT=WKT2_2019"] {
                if let text = exported(reference, format: format) { return text }
            }
            return nil
        }
        guard let text = outcome.value else {
            let reason = outcome.message ?? "PROJ does not know it"
            throw RasterError("unknown CRS \(crs): \(reason); choose another with `crs`")
        }
        return text
    }

    /// Accepts only EPSG codes and WKT, because GDAL's general parser would also open files and URLs.
    private static func load(_ name: String, into reference: OGRSpatialReferenceH) -> Bool {
        if name.uppercased().hasPrefix("EPSG:"), let code = Int32(name.dropFirst(5)) {
            return OSRImportFromEPSG(reference, code) == OGRERR_NONE
        }
        return name.withCString { start in
            var text: UnsafeMutablePointer<CChar>? = UnsafeMutablePointer(mutating: start)
            return OSRImportFromWkt(reference, &text) == OGRERR_NONE
        }
    }

    private static func exported(_ reference: OGRSpatialReferenceH, format: String) -> String? {
        var text: UnsafeMutablePointer<CChar>?
        let status = format.withCString { option in
            let options: [UnsafePointer<CChar>?] = [option, nil]
            return OSRExportToWktEx(reference, &text, options)
        }
        defer { VSIFree(text) }
        guard status == OGRERR_NONE, let text, text.pointee != 0 else { return nil }
        return String(cString: text)
    }
}
