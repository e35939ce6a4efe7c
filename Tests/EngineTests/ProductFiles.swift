import CGDAL
import Foundation
import Plans
import Requests
import TestSupport
import Testing

@testable import Engine
@testable import Files
@testable import Projection

/// A test raster with one row of pixels, which imitates the name and metadata of a real product's file.
struct ProductFile: Sendable {
    var name: String
    var bands: [[Double]]
    var labels: [String] = []
    var type = GDT_Int16
    var pixel = 30.0
    var nodata: Double?
    var scale: Double?
    var offset: Double?
    /// Each band's time in days since 2020. If set, the file is NetCDF and the first label names its
    /// variable.
    var days: [Int]?
    var tags: [String: String] = [:]
    var options: [String] = []
    var left = 600_000.0

    init(
        _ name: String, _ bands: [Double]..., labels: [String] = [], type: GDALDataType = GDT_Int16,
        pixel: Double = 30,
        nodata: Double? = nil, scale: Double? = nil, offset: Double? = nil, days: [Int]? = nil
    ) {
        (self.name, self.bands, self.labels, self.type, self.pixel) = (name, bands, labels, type, pixel)
        (self.nodata, self.scale, self.offset, self.days) = (nodata, scale, offset, days)
    }

    func with(_ change: (inout Self) -> Void) -> Self {
        var file = self
        change(&file)
        return file
    }

    func write(in folder: String) throws {
        GDALRuntime.start()
        let path = "\(folder)/\(name)"
        try FileManager.default.createDirectory(
            at: URL(filePath: path).deletingLastPathComponent(), withIntermediateDirectories: true)
        let (columns, rows) = (Int32(bands[0].count), Int32(days == nil ? 1 : 2))
        let file = try unwrap(
            GDALCreate(GDALGetDriverByName("MEM"), "", columns, rows, Int32(bands.count), type, nil))
        defer { GDALClose(file) }
        var transform = [left, pixel, 0, 5_100_000, 0, -pixel]
        GDALSetGeoTransform(file, &transform)
        let system = try CoordinateSystem(text: "EPSG:32633")
        withExtendedLifetime(system) { _ = GDALSetSpatialRef(file, system.handle) }
        for (place, row) in bands.enumerated() {
            let band = GDALGetRasterBand(file, Int32(place + 1))
            if let nodata { GDALSetRasterNoDataValue(band, nodata) }
            if let scale { GDALSetRasterScale(band, scale) }
            if let offset { GDALSetRasterOffset(band, offset) }
            if days != nil {
                GDALSetMetadataItem(band, "NETCDF_VARNAME", labels[0], nil)
            } else if labels.indices.contains(place) {
                GDALSetDescription(band, labels[place])
            }
            var values = row + row
            try #require(
                GDALRasterIO(band, GF_Write, 0, 0, columns, rows, &values, columns, rows, GDT_Float64, 0, 0)
                    == CE_None)
        }
        let axis = days.map { days in
            [
                "NETCDF_DIM_EXTRA": "{time}", "NETCDF_DIM_time_DEF": "{\(days.count),6}",
                "time#units": "days since 2020-01-01",
                "NETCDF_DIM_time_VALUES": "{" + days.map { "\($0)" }.joined(separator: ",") + "}",
            ]
        }
        for (key, value) in axis ?? tags { GDALSetMetadataItem(file, key, value, nil) }
        let driver = GDALGetDriverByName(days == nil ? "GTiff" : "netCDF")
        let copy: GDALDatasetH? = StringList.with(options) {
            GDALCreateCopy(driver, path, file, 0, $0, nil, nil)
        }
        #expect(copy != nil)
        GDALClose(copy)
    }
}

extension TrialJob {
    /// Writes files into a folder, and takes that as the scene.
    convenience init(_ files: [ProductFile], _ formula: String? = nil) throws {
        try self.init()
        for file in files { try file.write(in: "\(folder)/in") }
        (request.scenes, request.png) = (["\(folder)/in"], false)
        request.expressions = formula.map { [NamedExpression(name: "x", formula: $0)] } ?? []
    }

    /// How the planner interprets the first scene.
    var reading: SceneRecognition? { get throws { try job().plan.scenes[0].reading } }
}
