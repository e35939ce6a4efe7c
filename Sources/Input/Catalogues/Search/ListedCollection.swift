import Requests
import Scenes

/// Groups the scenes on the nodes' disks into collections named like those of STAC services. By default, a
/// search uses the first collection that has scenes in its area.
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
