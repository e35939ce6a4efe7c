import Mosaic

/// Pixels that a band has as 0, where an archive took the added 1000 out of the numbers (Radiometry.md, No
/// data and zero): no data, or water so clear that nothing comes back.
///
/// An index alone has no value there, but a picture would get holes in clear water. So they count as
/// reflectance 0 where the other bands are dark, too. At the edge of a swath, where a band ends some pixels
/// before the others, the land is mostly brighter, and another scene can give the pixel.
struct DarkPixels {
    /// Reflectance of another band above which a 0 is no data.
    private static let darkest: Float = 0.1

    /// The other bands, with what their samples mean.
    let others: [ObservedBand]

    /// Writes the samples of a band with those that count as dark.
    ///
    /// - Parameter dark: the sample whose reflectance is 0.
    func fill(
        _ samples: UnsafePointer<Float>, count: Int, with dark: Float,
        into target: UnsafeMutablePointer<Float>
    ) {
        for pixel in 0..<count {
            let sample = samples[pixel]
            target[pixel] = sample.isNaN && isDark(pixel) ? dark : sample
        }
    }

    private func isDark(_ pixel: Int) -> Bool {
        var isSeen = false
        for band in others where !band.samples[pixel].isNaN {
            let rule = band.radiometry
            let reflectance = (band.samples[pixel] + Float(rule.offset)) * Float(rule.scale)
            if reflectance > Self.darkest { return false }
            isSeen = true
        }
        return isSeen
    }
}
