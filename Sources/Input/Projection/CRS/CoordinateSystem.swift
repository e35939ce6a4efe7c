public import Basics
package import CGDAL
import Files
import Threads

/// A coordinate reference system that PROJ knows, opened by its canonical name or by what a user wrote.
///
/// Axes are always x (east or longitude), then y (north or latitude), whatever the authority says. An object
/// belongs to one thread.
public final class CoordinateSystem {
    /// The canonical name: `EPSG:…` if PROJ finds the CRS in that registry, else WKT 2 on one line.
    public let crs: CRS
    package let handle: OGRSpatialReferenceH

    /// Opens what a user wrote: `EPSG:32633` in any case, another authority's code, WKT, or a PROJ string.
    ///
    /// File names and URLs are refused, because GDAL would open them.
    ///
    /// - Throws: `RasterError` when PROJ does not know the CRS, or it is neither projected nor geographic.
    public convenience init(text: String) throws { try self.init(text, isCanonical: false) }

    /// Opens a CRS by its canonical name.
    public convenience init(_ crs: CRS) throws { try self.init(crs.name, isCanonical: true) }

    private init(_ text: String, isCanonical: Bool) throws {
        let wanted = text.trimmed
        guard Self.looksLikeCRS(wanted) else {
            throw RasterError(
                "unknown coordinate reference system \(text.quoted); use EPSG:n or WKT, such as EPSG:32633")
        }
        let made = GDALRuntime.capturing { () -> OGRSpatialReferenceH? in
            guard let handle = OSRNewSpatialReference(nil) else { return nil }
            guard OSRSetFromUserInput(handle, wanted.uppercasedCode) == OGRERR_NONE else {
                OSRDestroySpatialReference(handle)
                return nil
            }
            return handle
        }
        guard let handle = made.value else {
            let reason = made.message.map { ": \($0.asReason)" } ?? ""
            throw RasterError(
                "unknown coordinate reference system \(text.quoted)\(reason); use EPSG:n or "
                    + "WKT, such as EPSG:32633")
        }
        do {
            try Self.normalise(handle, called: text.quoted)
            crs = isCanonical ? CRS(text) : try Self.canonical(handle, called: text.quoted)
        } catch {
            OSRDestroySpatialReference(handle)
            throw RasterError(
                "\(text.quoted) is neither a projected nor a geographic CRS; choose another, such as "
                    + "EPSG:32633"
            )
        }
        self.handle = handle
    }

    deinit { OSRDestroySpatialReference(handle) }

    /// - Throws: `RasterError` when PROJ cannot read its database, without which every CRS is unknown.
    public static func checkDatabase() throws {
        let found = GDALRuntime.capturing {
            let handle = OSRNewSpatialReference(nil)
            defer { OSRDestroySpatialReference(handle) }
            return OSRImportFromEPSG(handle, 4326) == OGRERR_NONE
        }
        guard !found.value else { return }
        throw RasterError(
            "PROJ cannot read its database (proj.db): "
                + "\((found.message ?? "no reason given").asReason); unset PROJ_LIB and PROJ_DATA, or "
                + "install proj-data")
    }

    /// - Throws: `RasterError` when GeoTIFF, the format of every mosaic, cannot store the CRS.
    public static func checkOutputs(in crs: CRS) throws { _ = try GeoKeys.tags(for: crs) }

    /// Whether coordinates are longitude and latitude rather than map units.
    public var isGeographic: Bool { OSRIsGeographic(handle) != 0 }

    /// The length of one coordinate unit in metres. A degree is measured along the equator.
    public var metresPerUnit: Double {
        guard isGeographic else { return OSRGetLinearUnits(handle, nil) }
        return OSRGetAngularUnits(handle, nil) * OSRGetSemiMajor(handle, nil)
    }

    /// The CRS as WKT 2 on one line, or its name if PROJ cannot write that.
    public var wkt: String { Self.wkt(of: handle) ?? crs.name }

    private static func wkt(of handle: OGRSpatialReferenceH?) -> String? {
        var text: UnsafeMutablePointer<CChar>?
        let status = StringList.withConstant(["FORMAT=WKT2_2019", "MULTILINE=NO"]) {
            OSRExportToWktEx(handle, &text, $0)
        }
        defer { VSIFree(text) }
        return status == OGRERR_NONE ? text.map { String(cString: $0) } : nil
    }

    /// Returns the canonical name of a file's CRS. `name` identifies the file in errors.
    ///
    /// The vertical part of a compound CRS is dropped. The handle is changed to x, y axis order.
    package static func canonical(_ handle: OGRSpatialReferenceH, called name: String) throws -> CRS {
        try normalise(handle, called: name)
        if let code = declaredCode(handle) { return CRS("EPSG:\(code)") }
        guard let text = wkt(of: handle) else {
            throw RasterError(
                "PROJ cannot write the coordinate reference system of \(name) as WKT; assign another")
        }
        // The search runs under the lock, so that the threads which open a series do not all repeat it.
        return identified.withLock { known in
            known.value(for: text) {
                CRS((mayHaveCode(text) ? identifiedCode(handle) : nil).map { "EPSG:\($0)" } ?? text)
            }
        }
    }

    /// The canonical names of the CRSs that declare no code, by their WKT.
    private static let identified = SharedCache<String, CRS>(limit: 256)

    private static func normalise(_ handle: OGRSpatialReferenceH, called name: String) throws {
        GDALRuntime.start()
        OSRSetAxisMappingStrategy(handle, OAMS_TRADITIONAL_GIS_ORDER)
        if OSRIsCompound(handle) != 0 { OSRStripVertical(handle) }
        OSRDemoteTo2D(handle, nil)
        guard OSRIsProjected(handle) != 0 || OSRIsGeographic(handle) != 0 else {
            throw RasterError(
                "\(name) has no coordinate reference system that refers to the Earth; assign "
                    + "one with gdal_edit.py -a_srs EPSG:n")
        }
    }

    /// Returns false for a CRS with `+towgs84` that has no code even without it. PROJ would compare the datum
    /// shifts of all similar CRSs, which takes seconds for a UTM zone.
    private static func mayHaveCode(_ wkt: String) -> Bool {
        guard let source = wkt.prefixMatch(of: compiled(/BOUNDCRS\[SOURCECRS\[(.*?)\],TARGETCRS\[/)),
            let handle = OSRNewSpatialReference(String(source.1))
        else { return true }
        defer { OSRDestroySpatialReference(handle) }
        return identifiedCode(handle) != nil
    }

    private static func declaredCode(_ handle: OGRSpatialReferenceH) -> Int? {
        guard let authority = OSRGetAuthorityName(handle, nil), String(cString: authority) == "EPSG",
            let code = OSRGetAuthorityCode(handle, nil)
        else { return nil }
        return Int(String(cString: code))
    }

    /// Finds the EPSG code of a CRS that declares none. A confidence of 70 % means that everything but the
    /// name agrees. The match must also pass GDAL's test of equivalence.
    private static func identifiedCode(_ handle: OGRSpatialReferenceH) -> Int? {
        var count: Int32 = 0
        var confidence: UnsafeMutablePointer<Int32>?
        guard let matches = OSRFindMatches(handle, nil, &count, &confidence) else { return nil }
        defer {
            OSRFreeSRSArray(matches)
            VSIFree(confidence)
        }
        let criterion = [
            "IGNORE_DATA_AXIS_TO_SRS_AXIS_MAPPING=YES", "CRITERION=EQUIVALENT_EXCEPT_AXIS_ORDER_GEOGCRS",
        ]
        for index in 0..<Int(count) where (confidence?[index] ?? 0) >= 70 {
            let match = matches[index]
            let isSame = StringList.withConstant(criterion) { OSRIsSameEx(handle, match, $0) != 0 }
            if isSame, let match, let code = declaredCode(match) { return code }
        }
        return nil
    }

    private static func looksLikeCRS(_ text: String) -> Bool {
        guard text.utf8.count <= 65_536, !text.utf8.contains(0) else { return false }
        if text.hasPrefix("+") { return text.contains("+proj=") }
        if let bracket = text.firstIndex(of: "[") {
            return text[..<bracket].allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        }
        // PROJ would read the number in front of "4326x" and take it.
        return text.wholeMatch(of: compiled(/(?i:EPSG):[0-9]{1,9}|(?!(?i:EPSG):)[A-Za-z0-9]+:[A-Za-z0-9]+/))
            != nil
    }
}

extension CRS {
    /// Longitude and latitude on WGS 84, in degrees.
    public static let wgs84 = CRS("EPSG:4326")

    /// Whether its longitudes and latitudes refer to a displaced pole, as those of regional weather models
    /// do.
    package var hasRotatedPole: Bool {
        name.hasPrefix("GEOGCRS") && name.containsBytes(of: "DERIVINGCONVERSION")
    }

    /// Returns the WGS 84 UTM zone of a position: EPSG:326zz north of the equator, EPSG:327zz south of it.
    ///
    /// Zones are six degrees wide from 180° west; the exceptions around Norway and Svalbard are not made.
    public static func utm(longitude: Double, latitude: Double) -> CRS {
        let turned = (longitude + 180).truncatingRemainder(dividingBy: 360)
        let zone = min(60, Int((turned < 0 ? turned + 360 : turned) / 6) + 1)
        return CRS("EPSG:\(latitude < 0 ? 32700 + zone : 32600 + zone)")
    }
}

extension String {
    /// `epsg:4326` → `EPSG:4326`; WKT and PROJ strings stay as they are.
    fileprivate var uppercasedCode: String { contains("[") || hasPrefix("+") ? self : uppercased() }
}
