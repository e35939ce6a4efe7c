/// Computes COG overviews, each the 2 × 2 mean of the valid pixels one level below. The four pixels are added
/// in a fixed order, and the mean of integer samples is an integer. Classes are never averaged.
public enum Overview {
    /// Downsamples `rows` × `columns` pixels by two, rounding odd sizes up.
    public static func halved<Pixel: OutputPixel>(
        _ pixels: [Pixel], columns: Int, rows: Int, isDiscrete: Bool = false
    ) -> (pixels: [Pixel], columns: Int, rows: Int) {
        let (width, height) = ((columns + 1) / 2, (rows + 1) / 2)
        let out = [Pixel](unsafeUninitializedCapacity: width * height) { buffer, count in
            Pixel.halve(
                pixels, isDiscrete: isDiscrete, stride: columns, columns: columns, rows: rows,
                into: buffer.baseAddress!,
                stride: width)
            count = width * height
        }
        return (out, width, height)
    }
}
