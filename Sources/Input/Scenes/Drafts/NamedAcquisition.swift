import Basics
import Products
import Requests

/// Derives the product, tile and date of a scene from its path, for scenes without metadata.
extension Acquisition {
    /// - Parameter names: the names of the file and of the folders above it, nearest first (`PathNames`).
    init(id: String, of identified: SensorIdentity, named names: [String]) {
        self.init(id: id, sensor: identified.sensor)
        let candidates = names.first.map { Product.named(in: $0) } ?? []
        product =
            identified.satellite
            ?? (candidates.count == 1 && candidates.first?.sensor == sensor ? candidates.first : nil)
        // Weak hints at a product (`isLoose`) count only in the two nearest names.
        let isNamed = names.enumerated().contains { !Product.named(in: $1, isLoose: $0 < 2).isEmpty }
        evidence = identified.isRequested ? .request : isNamed || sensor == .earthDaily ? .name : .bandCodes
        if evidence == .bandCodes, sensor == .plain { evidence = .none }
        switch sensor {
        case .sentinel2:
            let product = ProductName(nearest: names)
            level = product.level
            tile = product.tile
            datatake = product.datatake
            baseline = product.baseline
            acquired = product.times.first.flatMap(Timestamp.seconds)
            // Theia marks reflectance without slope correction as `SRE`.
            isUncorrected = names.prefix(2).contains {
                $0.split(whereSeparator: { "_.".contains($0) }).contains("SRE")
            }
        case .landsat:
            level = "L2"
            acquired = names.lazy.compactMap(NamedDate.ofLandsat).first
        case .earthDaily: break
        case .plain:
            // A stack with bands called red and nir may still have its product's name.
            acquired =
                ProductName(nearest: names).times.first.flatMap(Timestamp.seconds)
                ?? names.lazy.compactMap(NamedDate.ofLandsat).first
        }
        dateOrigin = sensor == .plain ? .name : .profile
        date = date ?? NamedDate.of(names)
    }
}
