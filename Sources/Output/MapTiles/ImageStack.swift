import Basics
import CGDAL
import Foundation
import Writers

/// Composites PNG images of the same size.
public enum ImageStack {
    /// Returns a PNG in which each pixel comes from the first image that is not transparent there.
    ///
    /// - Parameter images: the encoded PNG files.
    /// - Throws: `RasterError` when one is damaged or has another size.
    public static func png(_ images: [[UInt8]]) throws -> [UInt8] {
        var stack: ImagePixels?
        for image in images {
            let next = try pixels(image)
            guard var all = stack else {
                stack = next
                continue
            }
            guard next.columns == all.columns, next.rows == all.rows else {
                throw RasterError("the images have different sizes")
            }
            let count = all.columns * all.rows
            for pixel in 0..<count where all.planes[3 * count + pixel] == 0 {
                for plane in 0..<4 { all.planes[plane * count + pixel] = next.planes[plane * count + pixel] }
            }
            stack = all
        }
        guard let stack else { throw RasterError("there is no image") }
        return try SmallImage.png(columns: stack.columns, rows: stack.rows, planes: stack.planes)
    }

    private static func pixels(_ png: [UInt8]) throws -> ImagePixels {
        let path = Location(.memory, "arbutus-stack-\(UUID().uuidString)").path
        defer { VSIUnlink(path) }
        var bytes = png
        return try bytes.withUnsafeMutableBytes { buffer in
            let start = buffer.baseAddress?.assumingMemoryBound(to: GByte.self)
            let file = VSIFileFromMemBuffer(path, start, vsi_l_offset(buffer.count), 0)
            if let file { VSIFCloseL(file) }
            let image = try UserImage(path, as: .png)
            return try ImagePixels(
                image.handle, columns: image.size.columns, rows: image.size.rows)
        }
    }
}
