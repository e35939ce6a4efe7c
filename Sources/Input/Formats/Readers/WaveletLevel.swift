/// A tile of a JPEG 2000 file at a reduced resolution, in which 0 stands for nodata.
struct WaveletLevel {
    let samples: UnsafeMutableBufferPointer<UInt16>
    let stride, columns, rows: Int
    let halvings: Int

    /// Makes the zeros of the level agree with those of the file.
    ///
    /// The wavelet undershoots to 0 beside bright pixels, and mixes nodata into the samples around it. In
    /// both cases, the file's own samples replace those of the level.
    ///
    /// - Parameters:
    ///   - reach: the radius of the level's filter in pixels of the file.
    ///   - isRough: takes zeros for undershoot unless they fill a square of four, and gives them the darkest
    ///     value. That saves decoding most tiles with clouds, but overlooks thin lines of nodata.
    ///   - decodeWhole: decodes the tile at full resolution, and returns whether it succeeded.
    /// - Returns: false if `decodeWhole` has failed.
    func repairZeros(
        reach: Int, of tile: (width: Int, height: Int), isRough: Bool,
        by decodeWhole: (UnsafeMutableRawBufferPointer) throws -> Bool
    ) rethrows -> Bool {
        var zeros: [(x: Int, y: Int)] = []
        for y in 0..<rows {
            for x in 0..<columns where samples[y * stride + x] == 0 { zeros.append((x, y)) }
        }
        guard !zeros.isEmpty, zeros.count < columns * rows else { return true }
        guard !isRough || zeros.contains(where: beginsSquareOfZeros) else {
            for (x, y) in zeros { samples[y * stride + x] = 1 }
            return true
        }
        // A tile at the edge of the image fills only a part of this buffer.
        var whole = [UInt16](repeating: 1, count: tile.width * tile.height)
        guard try whole.withUnsafeMutableBytes(decodeWhole) else { return false }
        var isReplaced = [UInt8](repeating: 0, count: columns * rows)
        for y in 0..<min(tile.height, rows << halvings) {
            for x in 0..<min(tile.width, columns << halvings) where whole[y * tile.width + x] == 0 {
                isReplaced[(y >> halvings) * columns + x >> halvings] = 1
            }
        }
        let radius = (Double(reach) / Double(1 << halvings)).rounded(.up) + 1.5
        DistanceTransform.grow(&isReplaced, width: columns, height: rows, radius: radius)
        for (x, y) in zeros { isReplaced[y * columns + x] = 1 }
        for y in 0..<rows {
            for x in 0..<columns where isReplaced[y * columns + x] == 1 {
                samples[y * stride + x] = whole[(y * tile.width + x) << halvings]
            }
        }
        return true
    }

    private func beginsSquareOfZeros(x: Int, y: Int) -> Bool {
        let (right, below) = (min(x + 1, columns - 1), min(y + 1, rows - 1) * stride)
        return samples[y * stride + right] | samples[below + x] | samples[below + right] == 0
    }
}
