import Basics
import Products
import Requests

/// Lists a folder that has one file per band, and chooses the best file for each band.
package enum BandFolder {
    /// Lists a folder and its Sentinel-2 subfolders `R10m`, `R20m` and `R60m`, as relative paths such as
    /// `B04.tif` and `R10m/B04.jp2`.
    package static func names(in folder: String, _ files: SceneFiles) throws -> [String] {
        let names = try files.list(folder)
        let earlierOutputs = names.contains("mosaic.json") ? try mosaic(in: folder, files) : []
        return try names.filter { !earlierOutputs.contains($0) }.flatMap { name -> [String] in
            guard BandFileName.resolution(ofFolder: name) != nil else { return [name] }
            let inner = SourceAddress.join(folder, name)
            guard files.isFolder(inner) else { return [name] }
            return try files.list(inner).map { "\(name)/\($0)" }
        }
    }

    /// Returns whether a file name has the extension of NetCDF, HDF, Zarr or GRIB.
    static func isContainer(_ name: String) -> Bool {
        [
            ".nc", ".nc4", ".hdf", ".hdf4", ".hdf5", ".h4", ".h5", ".he5", ".zarr", ".grib", ".grib2", ".grb",
            ".grb2",
        ].contains(
            where: name.lowercased().hasSuffix)
    }

    /// Rejects gzipped rasters, because gzip does not allow random access to their blocks.
    ///
    /// - Throws: `SceneError` for such a file without an unpacked copy, since its date would be missing.
    static func rejectGzipped(_ names: [String], called address: String) throws {
        let gzippedNames = Set(
            names.filter { $0.hasSuffix(".gz") && Location($0).fileSystem != .gzip }.map {
                String($0.dropLast(3))
            })
        guard
            let name = gzippedNames.subtracting(names).filter({ BandFileName.isRaster($0) || isContainer($0) }
            )
            .min()
        else { return }
        throw SceneError(
            "cannot read scene \(address.onOneLine): \(SourceAddress.name(of: name).onOneLine).gz is "
                + "compressed with gzip; "
                + "unpack such files first: gunzip -kr \(address.quoted)")
    }

    /// Lists the outputs of an earlier job in a folder, so that `nir-ratio.tif` is not mistaken for a band.
    static func mosaic(in folder: String, _ files: SceneFiles) throws -> Set<String> {
        let json = try files.json(
            SourceAddress.join(folder, "mosaic.json"),
            remedy: "restore the file, or move it elsewhere if it is not the scene's item")
        guard let item = ResultItem(json), item.isFromArbutus else { return [] }
        let assets = item.assets.values.map(\.href)
        return Set(assets.map(SourceAddress.name) + ["mosaic.json"])
    }

    /// Returns the files whose names identify a band.
    static func bandFiles(
        _ names: [String], sensor: Scene.Sensor, satellite: Product? = nil
    ) -> [(String, BandFileName)] {
        names.compactMap { name in
            BandFileName(name, sensor: sensor, satellite: satellite).map { (name, $0) }
        }
    }

    /// Chooses the finest file of each band. Ties go to the first file that states its resolution.
    /// Duplicates, and Theia's `SRE` beside `FRE`, are read only if there is nothing else.
    static func finest(_ files: [(String, BandFileName)]) -> [String: (name: String, file: BandFileName)] {
        let isCorrected = files.contains { $0.1.correction == "FRE" }
        let used = files.filter { !isCorrected || $0.1.correction != "SRE" }
        return Dictionary(used.map { ($0.1.band, (name: $0.0, file: $0.1)) }) { first, other in
            if first.file.isCopy != other.file.isCopy { return first.file.isCopy ? other : first }
            // Quality flags are preferred, because they carry more information than Fmask's classes.
            if Product.Mask.matchingSuffix(of: first.name)?.id == "fmaskCodes" { return other }
            let (old, new) = (first.file.metres, other.file.metres)
            return new < old || new == old && first.file.resolution == nil && other.file.resolution != nil
                ? other : first
        }
    }

    /// Returns warnings about the files that `finest` skips.
    static func notes(on files: [(String, BandFileName)]) -> [String] {
        let corrections = Set(files.compactMap(\.1.correction))
        var notes =
            corrections == ["FRE", "SRE"]
            ? [
                "each band exists twice: using the files with slope correction (FRE) and ignoring those "
                    + "without it (SRE)"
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
