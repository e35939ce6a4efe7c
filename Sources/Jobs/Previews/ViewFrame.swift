import Basics
import MapTiles
import Projection

/// Places a view on a job's pixel grid, and chooses the resolution at which it is computed.
struct ViewFrame: Sendable {
    /// A coarse preview has pixels that are this many times as wide.
    private static let coarsening = 4

    /// The part of the view that the grid covers.
    let area: Area
    /// The size of `area` on the screen.
    let width, height: Int
    /// The visible pixels of the job's grid.
    let window: PixelWindow
    /// The width of a computed pixel in pixels of the job, which is a power of two.
    let scale: Int

    /// - Throws: `PreviewRefusal` if the grid is not in view.
    init(_ view: PreviewView, on grid: Grid) throws {
        // A grid that extends beyond the globe has no bounding box in degrees.
        let whole = (try? Area(covering: grid.bounds, in: grid.crs))?.wrapped ?? .world
        guard let area = whole.overlap(with: view.area ?? whole) else { throw PreviewRefusal.outside }
        // An image for a web map ends where Web Mercator does.
        let mapped = Area(west: -180, south: -85.05, east: 180, north: 85.05)
        self.area = view.wantsValues ? area : area.overlap(with: mapped) ?? area
        window = try view.area == nil ? grid.window : Self.window(of: area, on: grid)
        guard !window.isEmpty else { throw PreviewRefusal.outside }

        let part = MapTilePainter.webMercatorBounds(of: area)
        let screen = MapTilePainter.webMercatorBounds(of: view.area ?? whole)
        func pixels(_ count: Int, _ fraction: Double) -> Int {
            fraction < 1 ? max(min(count, 64), Int((Double(count) * fraction).rounded(.up))) : count
        }
        width = pixels(view.width, (part.right - part.left) / (screen.right - screen.left))
        height = pixels(view.height, (part.top - part.bottom) / (screen.top - screen.bottom))
        var scale = 1
        while window.count / scale / scale > 2 * width * height
            || max(window.width, window.height) / scale > 2 * max(width, height)
        { scale *= 2 }
        // A view that magnifies the job's pixels has few of them already.
        let maxScale = view.isCoarse ? scale * Self.coarsening : scale
        while scale < maxScale, window.count / scale / scale > width * height / 8 { scale *= 2 }
        self.scale = scale
    }

    /// Returns `window` without a last column and row of computed pixels whose centres lie beyond the grid.
    /// These would be nodata.
    func centredWindow(in grid: Grid) -> PixelWindow {
        func length(from start: Int, to end: Int, of count: Int) -> Int {
            max(1, min(end, (count + scale / 2 - 1) / scale * scale) - start)
        }
        return PixelWindow(
            x: window.x, y: window.y, width: length(from: window.x, to: window.endX, of: grid.columns),
            height: length(from: window.y, to: window.endY, of: grid.rows))
    }

    private static func window(of area: Area, on grid: Grid) throws -> PixelWindow {
        // A view may reach beyond the domain of the CRS, such as the disk of a geostationary satellite.
        guard let bounds = try? area.bounds(in: grid.crs) else { return grid.window }
        // The longitudes of a grid may run past 180°.
        let shifts: [Double] = try CoordinateSystem(grid.crs).isGeographic ? [0, 360, -360] : [0]
        let windows = shifts.map { grid.windowCovering(bounds.shifted(by: $0)).intersection(grid.window) }
        return windows.allSatisfy(\.isEmpty) ? windows[0] : .around(windows.filter { !$0.isEmpty })
    }
}
