import CGDAL

/// Converts between Swift strings and the null-terminated lists that GDAL uses for options and metadata.
package enum StringList {
    /// Runs `body` with a list that lives as long as the call.
    package static func with<T>(
        _ strings: [String], _ body: (UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) throws -> T
    ) rethrows -> T {
        let list = copy(strings)
        defer { CSLDestroy(list) }
        return try body(list)
    }

    /// Returns a list that GDAL may free, or nil for no strings.
    static func copy(_ strings: [String]) -> UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>? {
        guard !strings.isEmpty else { return nil }
        let list = CPLCalloc(strings.count + 1, MemoryLayout<UnsafeRawPointer>.size).assumingMemoryBound(
            to: UnsafeMutablePointer<CChar>?.self)
        for (index, string) in strings.enumerated() { list[index] = CPLStrdup(string) }
        return list
    }

    /// Runs `body` with a temporary `const` list.
    package static func withConstant<T>(
        _ strings: [String], _ body: (UnsafePointer<UnsafePointer<CChar>?>?) throws -> T
    ) rethrows -> T {
        try with(strings) { list in
            try body(list.map { UnsafeRawPointer($0).assumingMemoryBound(to: UnsafePointer<CChar>?.self) })
        }
    }

    /// Copies a list that GDAL owns.
    package static func strings(_ list: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) -> [String] {
        guard let list else { return [] }
        return (0..<Int(CSLCount(list))).compactMap { list[$0].map { String(cString: $0) } }
    }

    /// Copies a list of `KEY=value` that GDAL owns; a key given twice keeps its last value.
    package static func dictionary(_ list: UnsafeMutablePointer<UnsafeMutablePointer<CChar>?>?) -> [String:
        String]
    {
        var result: [String: String] = [:]
        for entry in strings(list) {
            guard let equals = entry.firstIndex(of: "=") else { continue }
            result[String(entry[..<equals])] = String(entry[entry.index(after: equals)...])
        }
        return result
    }
}
