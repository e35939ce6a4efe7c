import Foundation

/// A small SVG image of the world's land, which a page shows until its map has loaded.
public struct WorldImage: Sendable {
    /// The width in pixels, which equals that of a web map at zoom 2.
    static let width = 1024
    /// The SVG source. Land is opaque, and everything else is transparent.
    public let text: String

    /// Leaves out islands and lakes of a few pixels.
    public init(_ coast: Coastline) {
        var path = ""
        for ring in coast.rings {
            let vertices = Self.vertices(of: ring)
            let ringWidth = (vertices.map(\.x).max() ?? 0) - (vertices.map(\.x).min() ?? 0)
            guard vertices.count > 3, ringWidth > 3 else { continue }
            // A ring that crosses the antimeridian is drawn at both edges of the image.
            for shift in [-Self.width, 0, Self.width]
            where vertices.contains(where: { (0...Self.width).contains($0.x + shift) }) {
                path += "M\(vertices[0].x + shift) \(vertices[0].y)l"
                path += zip(vertices, vertices.dropFirst()).map { "\($1.x - $0.x) \($1.y - $0.y)" }
                    .joined(separator: " ")
                path += "z"
            }
        }
        text = """
            <svg xmlns="http://www.w3.org/2000/svg" width="1024" height="1024" viewBox="0 0 1024 1024">\
            <path fill-rule="evenodd" d="\(path)"/></svg>
            """
    }

    /// Projects a ring to integer pixel coordinates and drops consecutive duplicates.
    private static func vertices(of ring: Coastline.Ring) -> [(x: Int, y: Int)] {
        var vertices: [(x: Int, y: Int)] = []
        for at in stride(from: 0, to: ring.points.count, by: 2) {
            let latitude = max(-85.06, min(85.06, ring.points[at + 1])) * .pi / 180
            let x = Int(((ring.points[at] / 360 + 0.5) * Double(width)).rounded())
            let south = 0.5 - log(tan(.pi / 4 + latitude / 2)) / (2 * .pi)
            let y = Int((south * Double(width)).rounded())
            if let last = vertices.last, last == (x, y) { continue }
            vertices.append((x, y))
        }
        return vertices
    }
}
