import Foundation
public import Mosaic

/// The square metres of the pixels of a window on the WGS 84 ellipsoid. They are measured every few
/// kilometres, and interpolated between.
struct PixelAreas {
    let grid: Grid
    let window: PixelWindow
    /// Pixels from one measured point to the next, and the number of points in a row.
    private let stepX, stepY, across: Int
    private let measured: [Double]

    /// - Throws: `RasterError` when the grid's system is unknown.
    init(_ window: PixelWindow, of grid: Grid) throws {
        let system = try CoordinateSystem(grid.crs)
        let unit = system.isGeographic ? 111_000 : system.metresPerUnit
        let step = Int(max(1, min(256, 8000 / (unit * max(grid.pixelWidth, grid.pixelHeight)))))
        // In degrees all pixels of a row are alike.
        let (stepX, stepY) = (system.isGeographic ? window.width : step, system.isGeographic ? 1 : step)
        let (across, down) = ((window.width - 1) / stepX + 2, (window.height - 1) / stepY + 2)
        // Two small crosses measure a pixel, at the points of Gauss's rule.
        let arm = 200 / unit
        var (x, y) = ([Double](), [Double]())
        for point in 0..<across * down {
            let column = window.x + (system.isGeographic ? 0 : point % across * stepX)
            for share in [0.211_324_865_405_187, 0.788_675_134_594_813] {
                let east = grid.originX + (Double(column) + share) * grid.pixelWidth
                let north =
                    grid.originY - (Double(window.y + point / across * stepY) + share) * grid.pixelHeight
                x += [east - arm, east + arm, east, east]
                y += [north, north, north - arm, north + arm]
            }
        }
        try CoordinateTransform(from: grid.crs, to: .wgs84).transform(x: &x, y: &y)
        func cross(_ first: Int) -> Double {
            let ends = (first..<first + 4).map { Ellipsoid.point(longitude: x[$0], latitude: y[$0]) }
            let (u, v) = (ends[1] - ends[0], ends[3] - ends[2])
            let (uu, vv, uv) = ((u * u).sum(), (v * v).sum(), (u * v).sum())
            return (uu * vv - uv * uv).squareRoot() / (4 * arm * arm)
        }
        measured = (0..<across * down).map { point in
            let scale = (cross(8 * point) + cross(8 * point + 4)) / 2
            // Beyond the edge of a map its own scale is all that is known.
            let known = scale.isFinite ? scale : system.isGeographic ? 0 : unit * unit
            return Double(Float(known)) * grid.pixelWidth * grid.pixelHeight
        }
        (self.grid, self.window, self.stepX, self.stepY, self.across) = (grid, window, stepX, stepY, across)
    }

    /// Writes the areas of a part of the window, row by row.
    func fill(_ part: PixelWindow, into target: UnsafeMutablePointer<Double>, stride: Int) {
        for row in 0..<part.height {
            let (upper, down) = (part.y + row - window.y).quotientAndRemainder(dividingBy: stepY)
            func value(_ place: Int) -> Double {
                let (above, below) = (
                    measured[upper * across + place], measured[(upper + 1) * across + place]
                )
                return above + (below - above) * Double(down) / Double(stepY)
            }
            var column = 0
            while column < part.width {
                let (left, first) = (part.x + column - window.x).quotientAndRemainder(dividingBy: stepX)
                let (start, slope) = (value(left), (value(left + 1) - value(left)) / Double(stepX))
                for place in first..<min(stepX, first + part.width - column) {
                    target[row * stride + column] = start + slope * Double(place)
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
