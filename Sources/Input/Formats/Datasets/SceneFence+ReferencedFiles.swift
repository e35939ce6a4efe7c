import Basics
import CGDAL
package import Files
import Foundation

// Checks that the files which GDAL opens indirectly, such as sidecar files and the sources of a VRT, are
// inside the folders that jobs may read (the scene roots).

extension SceneFence {
    /// The suffixes of the sidecar files of rasters and of vector files.
    static let rasterSideCars = [".aux.xml", ".aux", ".msk", ".ovr", ".hdr", ".prj", ".tfw", ".j2w", ".wld"]
    package static let vectorSideCars = [
        ".shp", ".shx", ".dbf", ".prj", ".cpg", ".qix", ".sbn", "-wal", "-journal",
    ]

    /// - Throws: `RasterError` when the file, or a sidecar with one of these suffixes, is outside the roots.
    package func check(_ path: String, beside endings: [String]) throws {
        guard isSet else { return }
        guard allows(path) else { throw RasterError(Self.refusal(path)) }
        let file = SubdatasetName(path)?.file ?? path
        guard !Location(file).isVirtual else { return }
        let dot = file.lastIndex { $0 == "." || $0 == "/" }.flatMap { file[$0] == "." ? $0 : nil }
        for stem in [file] + (dot.map { [String(file[..<$0])] } ?? []) {
            for name in endings.flatMap({ [stem + $0, stem + $0.uppercased()] }) {
                var status = stat()
                guard lstat(name, &status) == 0, !allows(name) else { continue }
                throw Self.refusal(of: path, naming: name)
            }
        }
    }

    /// - Throws: `RasterError` when a raster refers to a file outside the roots, directly or indirectly.
    func check(_ dataset: Dataset) throws {
        guard isSet else { return }
        var waiting = [dataset]
        var known = Set([dataset.path])
        while let next = waiting.popLast() {
            for name in next.namedFiles where known.insert(name).inserted {
                guard allows(name) else { throw Self.refusal(of: dataset.address, naming: name) }
                try check(name, beside: Self.rasterSideCars)
                // An unreadable file cannot lead to others, and its reader will report the error.
                guard (try? VirtualFile.isTiff(name)) == false,
                    let inner = try? Dataset(opening: name)
                else { continue }
                waiting.append(inner)
            }
        }
    }

    private static func refusal(of address: String, naming other: String) -> RasterError {
        RasterError(
            "cannot read \(address.onOneLine): it refers to \(other.onOneLine), which is outside this "
                + "node's scene_roots; add that folder to the setting work.scene_roots")
    }
}

extension Dataset {
    /// The other files that this dataset refers to by name.
    fileprivate var namedFiles: [String] {
        GDALRuntime.capturing {
            let overviews = GDALGetMetadataItem(handle, "OVERVIEW_FILE", "OVERVIEWS").map {
                String(cString: $0)
            }
            var names = overviews.map { [$0.replacing(":::BASE:::", with: folder + "/")] } ?? []
            guard !["GTiff", "JP2OpenJPEG"].contains(driver) else { return names }
            let list = GDALGetFileList(handle)
            defer { CSLDestroy(list) }
            names += StringList.strings(list)
            return driver == "VRT" ? names + sources : names
        }.value
    }

    private var folder: String { String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)]) }

    /// All sources of a VRT. GDAL's list of files lacks those of masks, and names that are no paths
    /// (`GTIFF_DIR:1:/a.tif`).
    private var sources: [String] {
        guard let text = StringList.strings(GDALMetadataList(handle, "xml:VRT")).first else { return [] }
        return text.split(separator: "<").compactMap { element in
            guard element.hasPrefix("SourceFilename") || element.hasPrefix("SourceDataset"),
                let end = element.firstIndex(of: ">"),
                let plain = CPLUnescapeString(String(element[end...].dropFirst()), nil, CPLES_XML)
            else { return nil }
            defer { VSIFree(plain) }
            let name = String(cString: plain)
            let part = SubdatasetName(name)
            let file = part?.file ?? name
            if file.hasPrefix("http://") || file.hasPrefix("https://") { return Location(.web, file).path }
            let isRelative = element[..<end].contains("relativeToVRT=\"1\"") && !file.hasPrefix("/")
            // Other GDAL connection strings stay unchanged, so they match no root.
            return isRelative && !file.contains(":/")
                ? part?.moved(to: "\(folder)/\(file)") ?? "\(folder)/\(file)" : name
        }
    }
}
