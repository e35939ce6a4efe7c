// Looks up the cloud masks that are defined in product profiles (YAML files). Masks that several products use
// are called shared.
extension Product.Mask {
    /// Returns the mask with this id from `masks.yaml`.
    package static func shared(_ id: String) -> Self {
        guard let mask = Product.sharedMasks.masks.first(where: { $0.id == id }) else {
            preconditionFailure("no mask \(id)")
        }
        return mask
    }

    /// Returns the shared mask whose name is a suffix of a band, asset or file name, if there is one.
    package static func matchingSuffix(of name: String) -> Self? {
        let words = NameWords(BandFileName.stem(name)).words
        return Product.sharedMasks.masks.first { mask in
            mask.id != "s2cloudlessClasses"
                && mask.names.contains { words.reversed().starts(with: $0.words.reversed()) }
        }
    }

    /// Sentinel-2's scene classification layer.
    package static let scl = Product.sentinel2.masks[0]
}
