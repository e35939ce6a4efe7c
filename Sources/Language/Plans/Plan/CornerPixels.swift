public import Basics
import Requests

// Keeps the pixels at the corners of resampled rasters. A resampled pixel is a weighted mean of four samples,
// and is valid if half of the weight is. At a corner, the three missing samples are ignored; otherwise a
// mosaic would lose a pixel wherever four tiles meet.

extension MosaicPlan {
    /// Returns whether a window of the job grid may contain pixels that depend only on a scene's corner
    /// sample. The answer is part of the task's cache key, because older cached results have nodata there.
    ///
    /// - Parameter bands: the names of the bands that the job reads.
    public func hasCornerPixels(of number: Int, in window: PixelWindow, bands: [String]) -> Bool {
        guard rules.resampling != .nearest else { return false }
        let window = grid.bounds(of: window)
        return bands.contains { name in
            guard let source = scenes[number].bands[name]?.grid else { return false }
            guard source.crs == grid.crs else { return extents[number].hasEdge(in: window) }
            let bounds = source.bounds
            let reach = (
                x: max(source.pixelWidth, grid.pixelWidth), y: max(source.pixelHeight, grid.pixelHeight)
            )
            let isNearSide = [bounds.left, bounds.right].contains {
                window.left - reach.x < $0 && $0 < window.right + reach.x
            }
            let isNearTopOrBottom = [bounds.bottom, bounds.top].contains {
                window.bottom - reach.y < $0 && $0 < window.top + reach.y
            }
            return isNearSide && isNearTopOrBottom && grid.losesCorners(of: source)
        }
    }
}

extension Grid {
    /// Whether a pixel whose centre lies in a corner of `source` has less than half of its weight there.
    fileprivate func losesCorners(of source: Grid) -> Bool {
        let bounds = source.bounds
        let columnInset = min(
            inset((bounds.left - originX) / pixelWidth), inset((originX - bounds.right) / pixelWidth))
        let rowInset = min(
            inset((originY - bounds.top) / pixelHeight), inset((bounds.bottom - originY) / pixelHeight))
        let x = columnInset * pixelWidth / source.pixelWidth
        let y = rowInset * pixelHeight / source.pixelHeight
        // Along each axis, a centre on the edge has half of its weight inside, and one further in has more.
        return min(1, 0.5 + x) * min(1, 0.5 + y) < 0.499
    }

    /// Returns the distance in pixels from an edge to the first pixel centre on or after it.
    private func inset(_ edge: Double) -> Double {
        let position = edge - 0.5
        return (position - 1e-3).rounded(.up) - position
    }
}

extension Bounds {
    /// Whether a window reaches the outer 64th of this box, where the corners of a reprojected raster lie.
    fileprivate func hasEdge(in window: Bounds) -> Bool {
        let (x, y) = ((right - left) / 64, (top - bottom) / 64)
        return window.left < left + x || window.right > right - x || window.bottom < bottom + y
            || window.top > top - y
    }
}
