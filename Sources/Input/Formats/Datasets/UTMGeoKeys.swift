import Basics

extension CRS {
    /// Returns the UTM zone on WGS 84 if these are exactly the geokeys that GDAL writes for it, or else nil.
    ///
    /// Most scenes have such keys. GDAL needs 10 ms to read its first geokeys on each thread, because PROJ
    /// then loads the names of all datums.
    ///
    /// - Parameter tags: the bytes of `TiffEntries.geoKeys`.
    init?(utmGeoKeys tags: [[UInt8]]) {
        guard tags[0].count == 64, tags[1].isEmpty else { return nil }
        let words = tags[0].withUnsafeBytes { $0.bindMemory(to: UInt16.self).map { Int($0.littleEndian) } }
        let code = words[27]
        guard (32601...32660).contains(code) || (32701...32760).contains(code) else { return nil }
        let name = Array("WGS 84 / UTM zone \(code % 100)\(code < 32700 ? "N" : "S")|".utf8)
        // After the header, the keys are the model, PixelIsArea, two names, degrees, the code and metres.
        let expected: [[Int]] = [
            [1, 1, 0, 7], [1024, 0, 1, 1], [1025, 0, 1, 1], [1026, 34737, name.count, 0],
            [2049, 34737, 7, name.count], [2054, 0, 1, 9102], [3072, 0, 1, code], [3076, 0, 1, 9001],
        ]
        guard words.elementsEqual(expected.joined()), tags[2] == name + Array("WGS 84|\0".utf8) else {
            return nil
        }
        self.init("EPSG:\(code)")
    }
}
