import Basics
import Plans
import Projection
import Requests

// Warns where the job's grid loses detail that another grid would keep.

extension MosaicPlan {
    func gridWarnings(for request: MosaicRequest) -> [JobWarning] {
        ([shiftWarning(request)].compactMap(\.self) + samplingWarnings).map { JobWarning(.scene, $0) }
    }

    /// Warns if `resolution` or `crs` shifts the grid against that of the scenes. These options align it to
    /// multiples of the pixel size, which Landsat's grid is not.
    private func shiftWarning(_ request: MosaicRequest) -> String? {
        guard request.resolution != nil || request.crs != nil, !hasZones else { return nil }
        let names = usedBands
        let bands = scenes.flatMap { scene in names.compactMap { scene.bands[$0] } }
        let alike = bands.filter {
            $0.grid.crs == grid.crs && abs($0.grid.pixelWidth / grid.pixelWidth - 1) < 1e-6
        }
        guard let first = alike.first, alike.allSatisfy({ grid.offset(in: $0.grid) == nil }) else {
            return nil
        }
        let options = [request.resolution.map { _ in "`resolution`" }, request.crs.map { _ in "`crs`" }]
            .compactMap(\.self).joined(separator: " and ")
        let isDefault = bands.allSatisfy {
            $0.grid.crs == grid.crs && $0.grid.pixelWidth >= first.grid.pixelWidth
        }
        return
            "with \(options), the output grid has the scenes' resolution but is not aligned with their "
            + "pixels, so the scenes are resampled; to copy their pixels unchanged, leave out "
            + "\(options)\(isDefault ? ", or instead use" : " and use") `like=\(first.file.address)`"
    }

    /// Returns the size of the job's central pixel in the pixels of a source, or nil if PROJ cannot tell.
    func pixelSize(in source: Grid) -> (columns: Double, rows: Double)? {
        guard let job = taskGrids.first else { return nil }
        let middle = job.bounds(of: PixelWindow(x: job.columns / 2, y: job.rows / 2, width: 1, height: 1))
        return (try? CoordinateTransform(from: job.crs, to: source.crs).bounds(of: middle)).map {
            (($0.right - $0.left) / source.pixelWidth, ($0.top - $0.bottom) / source.pixelHeight)
        }
    }

    /// Warns that classes cannot be averaged, so a coarse pixel takes the class at its centre.
    private var samplingWarnings: [String] {
        guard rules.resampling != .nearest else { return [] }
        let auxiliaryLayers = (rules.auxiliaryLayers ?? [:]).filter { $1.isClasses ?? $1.sample.isInteger }
        let bands = (scenes.first?.bands ?? [:]).filter { $1.isClasses == true }
        return auxiliaryLayers.merging(bands) { layer, _ in layer }.sorted { $0.key < $1.key }.compactMap {
            name, band in
            guard band.method == nil, let size = pixelSize(in: band.grid) else { return nil }
            let ratio = min(size.columns, size.rows)
            guard ratio >= AdjoiningTiles.minRatio else { return nil }
            return
                "\(name) is \(ratio.rounded().brief) times finer than the output grid and is read as "
                + "classes, so each output pixel takes only the nearest value; for the most frequent "
                + "class, set `resampling=\(name)=mode`, or compute on its grid with "
                + "`like=\(band.file.address)`\(Self.shareAdvice(for: name))"
        }
    }

    /// Returns the end of a warning about classes in coarse pixels. Formulas see only resampled values, so
    /// the share of a class needs two jobs.
    static func shareAdvice(for name: String) -> String {
        "; for the share of a class in each pixel, compute "
            + "`indices='share = \(FormulaNames.quotedIfNeeded(name)) == CLASS'` on its own grid, and "
            + "resample that result in a second job with `resampling=share=bilinear`"
    }
}
