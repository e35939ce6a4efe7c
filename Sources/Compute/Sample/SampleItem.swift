import Basics
import Foundation

/// Generates the STAC item of a synthetic granule, in the form that Earth Search (collection sentinel-2-l2a,
/// v1) uses for items whose reflectance offset is *not* yet applied.
enum SampleItem {
    /// The item as JSON text. `footprint` is a closed ring of longitude and latitude.
    static func json(
        _ granule: Granule, names: GranuleNames, labels: GranuleLabels, footprint: [(x: Double, y: Double)]
    ) throws -> Data {
        let x = footprint.map(\.x)
        let y = footprint.map(\.y)
        let bbox = [x.min()!, y.min()!, x.max()!, y.max()!]
        let ring = JSONValue.list(footprint.map { .numbers([$0.x, $0.y]) })
        let assets = SampleBand.allCases.map { ($0.description?.common ?? "scl", asset($0, granule)) }
        let item: JSONValue = [
            "type": "Feature", "stac_version": "1.0.0", "id": .text(names.item),
            "stac_extensions": [
                "https://stac-extensions.github.io/raster/v1.1.0/schema.json",
                "https://stac-extensions.github.io/mgrs/v1.0.0/schema.json",
                "https://stac-extensions.github.io/grid/v1.0.0/schema.json",
                "https://stac-extensions.github.io/projection/v1.1.0/schema.json",
                "https://stac-extensions.github.io/eo/v1.1.0/schema.json",
                "https://stac-extensions.github.io/view/v1.0.0/schema.json",
                "https://stac-extensions.github.io/processing/v1.1.0/schema.json",
            ],
            "bbox": .numbers(bbox),
            "geometry": ["type": "Polygon", "coordinates": [ring]],
            "properties": properties(granule, names, labels),
            "assets": .object(Dictionary(uniqueKeysWithValues: assets)),
            "links": [],
        ]
        return Data(try item.written(indented: true).utf8)
    }

    private static func properties(
        _ granule: Granule, _ names: GranuleNames, _ labels: GranuleLabels
    ) -> JSONValue {
        let generationTime = names.time(granule.acquired.addingTimeInterval(16_481))
        let texts: [String: String] = [
            "datetime": names.time(granule.acquired.addingTimeInterval(495)), "created": generationTime,
            "updated": generationTime,
            "platform": "sentinel-2\(names.platform.suffix(1).lowercased())", "constellation": "sentinel-2",
            "mgrs:latitude_band": names.latitudeBand, "mgrs:grid_square": names.gridSquare,
            "grid:code": "MGRS-\(names.tile)", "s2:mgrs_tile": names.tile,
            "s2:product_type": "S2MSI2A", "s2:processing_baseline": GranuleNames.baseline,
            "s2:product_uri": names.product, "s2:generation_time": generationTime,
            "s2:datatake_id": names.datatake, "s2:datatake_type": "INS-NOBS",
            "s2:datastrip_id": names.datastrip, "s2:granule_id": names.tileID, "s2:sequence": "0",
        ]
        let numbers: [String: Double] = [
            "proj:epsg": Double(32_600 + granule.zone), "mgrs:utm_zone": Double(names.zone),
            "view:sun_azimuth": 143.2, "view:sun_elevation": 62.8, "eo:cloud_cover": labels.cloudCover,
            "s2:nodata_pixel_percentage": labels.percent(0),
            "s2:saturated_defective_pixel_percentage": labels.percent(1),
            "s2:dark_features_percentage": labels.percent(2),
            "s2:cloud_shadow_percentage": labels.percent(3),
            "s2:vegetation_percentage": labels.percent(4),
            "s2:not_vegetated_percentage": labels.percent(5),
            "s2:water_percentage": labels.percent(6),
            "s2:unclassified_percentage": labels.percent(7),
            "s2:medium_proba_clouds_percentage": labels.percent(8),
            "s2:high_proba_clouds_percentage": labels.percent(9),
            "s2:thin_cirrus_percentage": labels.percent(10),
            "s2:snow_ice_percentage": labels.percent(11),
        ]
        var properties = texts.mapValues(JSONValue.text).merging(numbers.mapValues(JSONValue.number)) { $1 }
        properties["instruments"] = ["msi"]
        properties["earthsearch:boa_offset_applied"] = .flag(false)
        properties["processing:software"] = ["arbutus sample": .text(ArbutusVersion.string)]
        return .object(properties)
    }

    private static func asset(_ band: SampleBand, _ granule: Granule) -> JSONValue {
        let grid = granule.grid(resolution: band.resolution)
        let transform = [band.resolution, 0, granule.originX, 0, -band.resolution, granule.originY]
        var asset: [String: JSONValue] = [
            "href": "\(band.rawValue).tif",
            "type": "image/tiff; application=geotiff; profile=cloud-optimized",
            "title": .text(band.description?.title ?? "Scene classification map (SCL)"),
            "roles": ["data", "reflectance"],
            "gsd": .integer(band.resolution), "proj:shape": [.integer(grid.rows), .integer(grid.columns)],
            "proj:transform": .list(transform.map(JSONValue.integer)),
        ]
        var raster: [String: JSONValue] = [
            "nodata": .integer(0), "spatial_resolution": .integer(band.resolution),
        ]
        if let (common, title, centre, width) = band.description {
            raster["data_type"] = "uint16"
            raster["bits_per_sample"] = .integer(15)
            raster["scale"] = .number(0.0001)
            raster["offset"] = .number(-0.1)
            asset["eo:bands"] = [
                [
                    "name": .text(common), "common_name": .text(common), "description": .text(title),
                    "center_wavelength": .number(centre), "full_width_half_max": .number(width),
                ]
            ]
        } else {
            raster["data_type"] = "uint8"
        }
        asset["raster:bands"] = [.object(raster)]
        return .object(asset)
    }
}
