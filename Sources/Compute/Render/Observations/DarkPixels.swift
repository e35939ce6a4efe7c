import Requests

/// Decides whether a sample of 0 is nodata or very clear water. The two look alike in Sentinel-2 archives
/// that have subtracted the offset of 1000 (Radiometry.md, Nodata and zero).
///
/// A spectral index is nodata there, but a colour image would get holes in clear water. So 0 counts as a
/// reflectance if the other bands are dark, too. At the edge of a swath, where one band ends a few pixels
/// early, the land is usually brighter, and another scene can supply the pixel.
struct DarkPixels {
    /// A 0 is nodata if another band has a higher reflectance than this.
    private static let maxDarkReflectance: Float = 0.1

    /// The other bands, with their scales and offsets.
    let others: [ObservedBand]

    /// Copies the samples of a band, and replaces nodata with `dark` where the other bands are dark.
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
            let radiometry = band.radiometry
            let reflectance = (band.samples[pixel] + Float(radiometry.offset)) * Float(radiometry.scale)
            if reflectance > Self.maxDarkReflectance { return false }
            isSeen = true
        }
        return isSeen
    }
}
