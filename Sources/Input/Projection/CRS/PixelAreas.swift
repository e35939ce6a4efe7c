public import Basics
import Foundation

/// Computes the ground area of a window's pixels, in square metres on the WGS 84 ellipsoid. Areas are
/// measured every few kilometres and interpolated in between.
package struct PixelAreas {
    package let grid: Grid
    package let window: PixelWindow
    /// Pixels from one measured point to the next, and the number of points in a row.
    private let stepX, stepY, pointsPerRow: Int
    private let measuredAreas: [Double]

    /// - Throws: `RasterError` if the grid's CRS is unknown.
    package init(_ window: PixelWindow, of grid: Grid) throws {
        let crs = try CoordinateSystem(grid.crs)
        let metresPerUnit = crs.isGeographic ? 111_000 : crs.metresPerUnit
        let step = Int(max(1, min(256, 8000 / (metresPerUnit * max(grid.pixelWidth, grid.pixelHeight)))))
        // In a geographic CRS, all pixels of a row have the same area.
        let stepX = crs.isGeographic ? window.width : step
        let stepY = crs.isGeographic ? 1 : step
        let (pointsPerRow, down) = ((window.width - 1) / stepX + 2, (window.height - 1) / stepY + 2)
        // The area scale is found by central differences at two Gauss-Legendre points of a pixel.
        let delta = 200 / metresPerUnit
        var (x, y) = ([Double](), [Double]())
        for point in 0..<pointsPerRow * down {
            let column = window.x + (crs.isGeographic ? 0 : point % pointsPerRow * stepX)
            for fraction in [0.211_324_865_405_187, 0.788_675_134_594_813] {
                let east = grid.originX + (Double(column) + fraction) * grid.pixelWidth
                let north =
                    grid.originY - (Double(window.y + point / pointsPerRow * stepY) + fraction)
                    * grid.pixelHeight
                x += [east - delta, east + delta, east, east]
                y += [north, north, north - delta, north + delta]
            }
        }
        try CoordinateTransform(from: grid.crs, to: .wgs84).transform(x: &x, y: &y)
        func areaScale(_ first: Int) -> Double {
            let ends = (first..<first + 4).map { Ellipsoid.point(longitude: x[$0], latitude: y[$0]) }
            let (u, v) = (ends[1] - ends[0], ends[3] - ends[2])
            let uu = (u * u).sum()
            let vv = (v * v).sum()
            let uv = (u * v).sum()
            return (uu * vv - uv * uv).squareRoot() / (4 * delta * delta)
        }
        measuredAreas = (0..<pointsPerRow * down).map { point in
            let scale = (areaScale(8 * point) + areaScale(8 * point + 4)) / 2
            // Outside the projection's domain, only its nominal scale is known.
            let known = scale.isFinite ? scale : crs.isGeographic ? 0 : metresPerUnit * metresPerUnit
            return Double(Float(known)) * grid.pixelWidth * grid.pixelHeight
        }
        self.grid = grid
        self.window = window
        self.stepX = stepX
        self.stepY = stepY
        self.pointsPerRow = pointsPerRow
    }

    /// Writes the areas of a part of the window, row by row.
    package func fill(_ part: PixelWindow, into target: UnsafeMutablePointer<Double>, stride: Int) {
        for row in 0..<part.height {
            let (upper, down) = (part.y + row - window.y).quotientAndRemainder(dividingBy: stepY)
            func value(_ index: Int) -> Double {
                let above = measuredAreas[upper * pointsPerRow + index]
                let below = measuredAreas[(upper + 1) * pointsPerRow + index]
                return above + (below - above) * Double(down) / Double(stepY)
            }
            var column = 0
            while column < part.width {
                let (left, first) = (part.x + column - window.x).quotientAndRemainder(dividingBy: stepX)
                let start = value(left)
                let slope = (value(left + 1) - value(left)) / Double(stepX)
                for step in first..<min(stepX, first + part.width - column) {
                    target[row * stride + column] = start + slope * Double(step)
                    column += 1
                }
            }
        }
    }
}

extension Grid {
    /// Returns the square metres of the pixel in the middle of a window.
    public func pixelArea(amid window: PixelWindow) throws -> Double {
        let pixel = PixelWindow(
            x: window.x + window.width / 2, y: window.y + window.height / 2, width: 1, height: 1)
        var area = 0.0
        try PixelAreas(pixel, of: self).fill(pixel, into: &area, stride: 1)
        return area
    }
}
