import Mosaic

extension Acquisition {
    /// What names tell of an acquisition, where no metadata do.
    ///
    /// - Parameter names: of a file and of the folders above it, nearest first (`PathNames`).
    init(id: String, of owner: BandOwner, named names: [String]) {
        self.init(id: id, sensor: owner.sensor)
        let own = names.first.map { Product.named(in: $0) } ?? []
        product = owner.satellite ?? (own.count == 1 && own.first?.sensor == sensor ? own.first : nil)
        let isNamed = names.enumerated().contains { !Product.named(in: $1, isLoose: $0 < 2).isEmpty }
        evidence = owner.isRequested ? .request : isNamed || sensor == .earthDaily ? .name : .bandCodes
        if evidence == .bandCodes, sensor == .plain { evidence = .none }
        switch sensor {
        case .sentinel2:
            let product = ProductName(nearest: names)
            level = product.level
            tile = product.tile
            datatake = product.datatake
            baseline = product.baseline
            acquired = product.times.first.flatMap(Timestamp.seconds)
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
