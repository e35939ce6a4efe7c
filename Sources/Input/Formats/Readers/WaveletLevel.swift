/// A tile of a JPEG 2000 file at a reduced resolution, in which 0 stands for nodata.
struct WaveletLevel {
    let samples: UnsafeMutableBufferPointer<UInt16>
    let stride, columns, rows: Int
    let halvings: Int

    /// Makes the zeros of the level agree with those of the file.
    ///
    /// The wavelet undershoots to 0 beside bright pixels, and mixes nodata into the samples around it. Single
    /// zeros become the darkest value. Around an area of zeros, the file's samples replace the mixed ones.
    ///
    /// - Parameters:
    ///   - reach: the radius of the level's filter in pixels of the file.
    ///   - decodeWhole: decodes the tile at full resolution, and returns whether it succeeded.
    /// - Returns: false if `decodeWhole` has failed.
    func repairZeros(
        reach: Int, of tile: (width: Int, height: Int),
        by decodeWhole: (UnsafeMutableRawBufferPointer) throws -> Bool
    ) rethrows -> Bool {
        var isNear = [UInt8](repeating: 0, count: columns * rows)
        var (zeros, hasArea) = (0, false)
        for y in 0..<rows {
            let (row, next) = (y * stride, min(y + 1, rows - 1) * stride)
            for x in 0..<columns where samples[row + x] == 0 {
                let right = min(x + 1, columns - 1)
                zeros += 1
                if samples[row + right] | samples[next + x] | samples[next + right] == 0 {
                    (isNear[y * columns + x], hasArea) = (1, true)
                } else {
                    // The scan has passed this sample, so the change does not affect later ones.
                    samples[row + x] = 1
                }
            }
        }
        guard hasArea, zeros < isNear.count else { return true }
        var whole = [UInt16](repeating: 0, count: tile.width * tile.height)
        guard try whole.withUnsafeMutableBytes(decodeWhole) else { return false }
        let radius = (2 * Double(reach) / Double(1 << halvings)).rounded(.up) + 1
        DistanceTransform.grow(&isNear, width: columns, height: rows, radius: radius)
        for y in 0..<rows {
            for x in 0..<columns where isNear[y * columns + x] == 1 {
                samples[y * stride + x] = whole[(y * tile.width + x) << halvings]
            }
        }
        return true
    }
}
