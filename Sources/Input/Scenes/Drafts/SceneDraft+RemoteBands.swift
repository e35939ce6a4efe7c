import Mosaic
import Raster

// Bands that an item lists and its folder lacks are read from the item's own addresses, over a network. A
// user who downloaded a scene does not expect that: it is said, and so is what is missing when it fails.

extension SceneDraft {
    /// Whether the scene lies on a disk and this band does not.
    private func isMissing(_ source: Source) -> Bool {
        guard !source.isLocal, !isFound else { return false }
        return sources.values.contains(where: \.isLocal) || files.isFolder(address)
    }

    /// What to say of the bands that a scene made of this draft reads from elsewhere.
    func announcements(of scene: Scene) -> [String] {
        let bands =
            scene.bands.keys.sorted() + (scene.classification == nil ? [] : [BandFileName.classification])
        return bands.compactMap { name in
            guard let source = sources[name], isMissing(source) else { return nil }
            return "\(name) is not in the folder; reading it from \(source.shown)"
        }
    }

    /// Why a band cannot be used whose file cannot be opened.
    func failure(of name: String, _ source: Source, _ error: any Error) -> any Error {
        let isClassification = name == BandFileName.classification
        if source.isLocal, !isClassification, SubdatasetName(source.address) == nil,
            !files.isFile(source.address)
        {
            return SceneError(
                "cannot use scene \(address.onOneLine): the file of band \(name) is missing: "
                    + "no such file \(source.address.onOneLine); download it again, or remove the "
                    + "scene from the job"
            )
        }
        let reason =
            isMissing(source)
            ? "the folder has no \(name) file, and the one in its item cannot be read: \(error); "
                + "download \(source.shown) into the folder"
            : "\(error)"
        if isClassification {
            let sentence = "cannot mask clouds in scene \(address.onOneLine): \(reason); or use `mask=none`"
            return isFound ? RasterError(sentence, (error as? RasterError)?.failure) : SceneError(sentence)
        }
        return isMissing(source) ? SceneError("cannot read scene \(address.onOneLine): \(reason)") : error
    }

    /// Whether an archive may have taken out the 1000 that surface reflectance has since baseline 04.00.
    func mayLackOffset(_ radiometry: Radiometry) -> Bool {
        radiometry.offset == 0 && about.level != "L1C" && (4..<90).contains(about.baseline ?? 4)
    }

    /// Whether a band of a source's file is one of the scene's, and so no alpha band.
    func names(_ number: Int?, in source: Source) -> Bool {
        sources.values.contains { $0.address == source.address && $0.number == number }
    }

    /// Leaves out quality flags that lie elsewhere while the bands are here: scenes without them were read
    /// before flags were, also where there is no network.
    mutating func dropFlagsElsewhere() {
        guard let source = sources[BandFileName.classification], Product.Mask.ending(source.name) != nil,
            isMissing(source)
        else { return }
        sources[BandFileName.classification] = nil
        warnings.append(
            "the quality flags are not in the folder; to mask clouds, download \(source.shown) into it")
    }
}

extension SceneDraft.Source {
    /// What the band's file, or its raster in that, is called.
    var name: String { SubdatasetName(address)?.variable ?? SourceAddress.name(of: address) }

    /// The address as the item has it.
    fileprivate var shown: String {
        (address.hasPrefix("/vsicurl/") ? String(address.dropFirst("/vsicurl/".count)) : address).onOneLine
    }
}
