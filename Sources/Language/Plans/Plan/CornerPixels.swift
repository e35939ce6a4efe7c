// A resampled pixel is a mean of four samples, and has a value where half of their weight does. In the corner
// of a raster three of the four do not exist. They count for nothing there, else each tile would lose its
// corners, and a mosaic a pixel wherever four tiles meet.

extension MosaicPlan {
    /// Whether a window of the job grid may have pixels in the corner of a scene that only the sample there
    /// gives a value. It decides that they get one, and is part of a task's description: results that are
    /// older have none there.
    ///
    /// - Parameter bands: `usedBands`.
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
            let touches = [bounds.left, bounds.right].contains {
                window.left - reach.x < $0 && $0 < window.right + reach.x
            }
            let isLevel = [bounds.bottom, bounds.top].contains {
                window.bottom - reach.y < $0 && $0 < window.top + reach.y
            }
            return touches && isLevel && grid.losesCorners(of: source)
        }
    }
}

extension Grid {
    /// Whether a pixel whose centre lies in a corner of `source` has less than half of its weight there.
    fileprivate func losesCorners(of source: Grid) -> Bool {
        let bounds = source.bounds
        let x =
            [
                inset((bounds.left - originX) / pixelWidth), inset((originX - bounds.right) / pixelWidth),
            ].min()! * pixelWidth / source.pixelWidth
        let y =
            [
                inset((originY - bounds.top) / pixelHeight), inset((bounds.bottom - originY) / pixelHeight),
            ].min()! * pixelHeight / source.pixelHeight
        return min(1, 0.5 + x) * min(1, 0.5 + y) < 0.499
    }

    /// From an edge to the first pixel centre behind it, in pixels; one on the edge counts.
    private func inset(_ edge: Double) -> Double {
        let place = edge - 0.5
        return (place - 1e-3).rounded(.up) - place
    }
}

extension Bounds {
    /// Whether a window reaches an edge of the rectangle: each corner of a raster that was turned into it
    /// lies on one.
    fileprivate func hasEdge(in window: Bounds) -> Bool {
        let (x, y) = ((right - left) / 64, (top - bottom) / 64)
        return window.left < left + x || window.right > right - x || window.bottom < bottom + y
            || window.top > top - y
    }
}
