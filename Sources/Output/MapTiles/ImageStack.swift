import CGDAL
import Foundation

/// Pictures of one size that complete each other.
public enum PictureStack {
    /// One picture of several: where one has a hole, the next shows.
    ///
    /// - Parameter pictures: PNG.
    /// - Throws: `RasterError` when one is damaged or has another size.
    public static func png(_ pictures: [[UInt8]]) throws -> [UInt8] {
        var stack: PicturePixels?
        for picture in pictures {
            let next = try pixels(picture)
            guard var all = stack else {
                stack = next
                continue
            }
            guard next.columns == all.columns, next.rows == all.rows else {
                throw RasterError("the pictures have different sizes")
            }
            let count = all.columns * all.rows
            for pixel in 0..<count where all.planes[3 * count + pixel] == 0 {
                for plane in 0..<4 { all.planes[plane * count + pixel] = next.planes[plane * count + pixel] }
            }
            stack = all
        }
        guard let stack else { throw RasterError("there is no picture") }
        return try SmallPicture.png(columns: stack.columns, rows: stack.rows, planes: stack.planes)
    }

    private static func pixels(_ png: [UInt8]) throws -> PicturePixels {
        let path = "/vsimem/arbutus-stack-\(UUID().uuidString)"
        defer { VSIUnlink(path) }
        var bytes = png
        return try bytes.withUnsafeMutableBytes { buffer in
            let start = buffer.baseAddress?.assumingMemoryBound(to: GByte.self)
            let file = VSIFileFromMemBuffer(path, start, vsi_l_offset(buffer.count), 0)
            if let file { VSIFCloseL(file) }
            let picture = try UserPicture(path, as: .png)
            return try PicturePixels(
                picture.handle, columns: picture.size.columns, rows: picture.size.rows)
        }
    }
}
