import Mosaic
import Raster

/// A folder with the files of bands.
enum BandFolder {
    /// What lies in a folder of bands, and in its folders `R10m`, `R20m`, `R60m` as Sentinel-2's buckets have
    /// them: `B04.tif`, `R10m/B04.jp2`.
    static func names(in folder: String, _ files: SceneFiles) throws -> [String] {
        let names = try files.list(folder)
        let products = names.contains("mosaic.json") ? try mosaic(in: folder, files) : []
        return try names.filter { !products.contains($0) }.flatMap { name -> [String] in
            guard BandFileName.resolution(ofFolder: name) != nil else { return [name] }
            let inner = SourceAddress.join(folder, name)
            guard files.isFolder(inner) else { return [name] }
            return try files.list(inner).map { "\(name)/\($0)" }
        }
    }

    /// Whether a name is that of a file with variables.
    static func isContainer(_ name: String) -> Bool {
        [
            ".nc", ".nc4", ".hdf", ".hdf4", ".hdf5", ".h4", ".h5", ".he5", ".zarr", ".grib", ".grib2", ".grb",
            ".grb2",
        ].contains(
            where: name.lowercased().hasSuffix)
    }

    /// No block of a raster in a gzip file can be read without all before it.
    ///
    /// - Throws: `SceneError` for such a file that is not unpacked beside itself: its date would be missing.
    static func refusePacked(_ names: [String], called address: String) throws {
        let packed = Set(
            names.filter { $0.hasSuffix(".gz") && !$0.hasPrefix("/vsigzip/") }.map { String($0.dropLast(3)) })
        guard
            let name = packed.subtracting(names).filter({ BandFileName.isRaster($0) || isContainer($0) })
                .min()
        else { return }
        throw SceneError(
            "cannot read scene \(address.onOneLine): \(SourceAddress.name(of: name).onOneLine).gz is "
                + "compressed with gzip; "
                + "unpack such files first: gunzip -kr \(address.quoted)")
    }

    /// The files of a mosaic of ours that was written here: `nir-ratio.tif` is no near infrared.
    static func mosaic(in folder: String, _ files: SceneFiles) throws -> Set<String> {
        let json = try files.json(
            SourceAddress.join(folder, "mosaic.json"),
            remedy: "restore the file, or move it elsewhere if it is not the scene's item")
        guard json["properties"]?["processing:software"]?["arbutus"] != nil else { return [] }
        let assets = json["assets"]?.members?.compactMap { $0.value["href"]?.string } ?? []
        return Set(assets.map(SourceAddress.name) + ["mosaic.json"])
    }

    /// The files whose names say their band.
    static func bandFiles(
        _ names: [String], sensor: Scene.Sensor, satellite: Product? = nil
    ) -> [(String, BandFileName)] {
        names.compactMap { name in
            BandFileName(name, sensor: sensor, satellite: satellite).map { (name, $0) }
        }
    }

    /// The finest of the files that hold each band; of equally fine ones the first that says so. Second
    /// copies, and Theia's `SRE` beside `FRE`, are read only where there is nothing else.
    static func finest(
        _ files: [(String, BandFileName)]
    ) -> [String: (name: String, file: BandFileName)] {
        let isCorrected = files.contains { $0.1.correction == "FRE" }
        let used = files.filter { !isCorrected || $0.1.correction != "SRE" }
        return Dictionary(used.map { ($0.1.band, (name: $0.0, file: $0.1)) }) { first, other in
            if first.file.isCopy != other.file.isCopy { return first.file.isCopy ? other : first }
            // Of two masks, the flags say more than Fmask's classes.
            if Product.Mask.ending(first.name)?.id == "fmaskCodes" { return other }
            let (old, new) = (first.file.metres, other.file.metres)
            return new < old || new == old && first.file.resolution == nil && other.file.resolution != nil
                ? other : first
        }
    }

    /// What a reader of the folder should know of files that `finest` passes over.
    static func notes(on files: [(String, BandFileName)]) -> [String] {
        let corrections = Set(files.compactMap(\.1.correction))
        var notes =
            corrections == ["FRE", "SRE"]
            ? [
                "each band exists twice: using the one with slope correction (FRE), not the other (SRE)"
            ]
            : []
        let chosen = finest(files)
        for (name, file) in files where file.isCopy && chosen[file.band]?.file.isCopy == false {
            notes.append(
                "ignoring \(name.onOneLine), because \(chosen[file.band]!.name.onOneLine) has the same band")
        }
        return notes
    }
}
