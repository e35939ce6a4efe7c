import Basics
import Products
import Requests

// Bands that a STAC item lists but its local folder lacks are read from the item's URLs. A user who
// downloaded the scene does not expect that, so this file provides warnings and errors that explain it.

extension SceneDraft {
    /// Returns whether the scene is stored locally while this band is remote. A search result (`isFound`) is
    /// not expected to be complete on disk.
    private func isMissingLocally(_ source: Source) -> Bool {
        guard !source.isLocal, !isFound else { return false }
        return sources.values.contains(where: \.isLocal) || files.isFolder(address)
    }

    /// Returns a warning for each band of a local scene that is read over the network.
    func remoteBandWarnings(of scene: Scene) -> [String] {
        let bands =
            scene.bands.keys.sorted() + (scene.classification == nil ? [] : [BandFileName.classification])
        return bands.compactMap { name in
            guard let source = sources[name], isMissingLocally(source) else { return nil }
            return "\(name) is not in the folder; reading it from \(source.shown)"
        }
    }

    /// Returns the error for a band whose file cannot be opened.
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
            isMissingLocally(source)
            ? "the folder has no \(name) file, and the file that its STAC item links to cannot be read: "
                + "\(error); download \(source.shown) into the folder"
            : "\(error)"
        if isClassification {
            let sentence = "cannot mask clouds in scene \(address.onOneLine): \(reason); or use `mask=none`"
            return isFound ? RasterError(sentence, (error as? RasterError)?.failure) : SceneError(sentence)
        }
        return isMissingLocally(source)
            ? SceneError("cannot read scene \(address.onOneLine): \(reason)") : error
    }

    /// Returns whether an archive may have removed the offset of 1000 that level 2A has since baseline 04.00.
    func mayLackOffset(_ radiometry: Radiometry) -> Bool {
        radiometry.offset == 0 && about.level != "L1C" && (4..<90).contains(about.baseline ?? 4)
    }

    /// Returns whether the scene uses this band of the source's file, which is then not an alpha band.
    func names(_ number: Int?, in source: Source) -> Bool {
        sources.values.contains { $0.address == source.address && $0.number == number }
    }

    /// Drops remote quality flags from a scene with local bands, so that it can be read without a network.
    mutating func dropRemoteFlags() {
        guard let source = sources[BandFileName.classification],
            Product.Mask.matchingSuffix(of: source.name) != nil,
            isMissingLocally(source)
        else { return }
        sources[BandFileName.classification] = nil
        warnings.append(
            "the quality flags are not in the folder; to mask clouds, download \(source.shown) into it")
    }
}

extension SceneDraft.Source {
    /// The name of the band's file or subdataset.
    var name: String { SubdatasetName(address)?.variable ?? SourceAddress.name(of: address) }

    /// The address as the item has it.
    fileprivate var shown: String { (Location(address).httpURL ?? address).onOneLine }
}
