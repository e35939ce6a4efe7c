import Mosaic

/// Kinds of scenes on the nodes' disks, called as services call their collections. The first that there is
/// in an area is taken where nobody chooses.
enum ListedCollection: String, CaseIterable {
    case sentinel2 = "sentinel-2-l2a"
    case sentinel2TopOfAtmosphere = "sentinel-2-l1c"
    case landsat = "landsat-c2-l2"
    case earthDaily = "earthdaily"
    case rasters

    init(_ about: Acquisition) {
        self =
            switch about.sensor {
            case .sentinel2: about.level == "L1C" ? .sentinel2TopOfAtmosphere : .sentinel2
            case .landsat: .landsat
            case .earthDaily: .earthDaily
            case .plain: .rasters
            }
    }
}
