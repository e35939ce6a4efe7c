import Basics
import Foundation
import Products

// Expands patterns such as `s3://bucket/scenes/*.SAFE`, because no shell can do that for a bucket.

extension SceneResolver {
    /// Returns the sorted addresses that a pattern matches, or else the address itself.
    ///
    /// - Throws: `SceneError` if nothing matches; `RasterError` if a folder cannot be listed.
    func expanded(_ address: String) throws -> [String] {
        let files = SceneFiles(on: nil, registry)
        // The key of an object may contain the characters of a pattern.
        guard SourceAddress.isPattern(address), files.status(try SourceAddress.virtualPath(address)) == nil
        else { return [address] }
        let parts = address.components(separatedBy: "/")
        let fixed = parts.prefix { !$0.contains(where: SourceAddress.wildcards.contains) }
        let patterns = parts.dropFirst(fixed.count).filter { !$0.isEmpty }
        var matches = [fixed.joined(separator: "/")]
        for (index, pattern) in patterns.enumerated() {
            let needsFolder = index < patterns.count - 1 || address.hasSuffix("/")
            let paths = try matches.map(SourceAddress.virtualPath)
            let listings = try work.map(paths, as: .finding, reading: paths) { folder in
                let names = try files.list(folder).filter {
                    fnmatch(pattern, $0, FNM_PERIOD | FNM_NOESCAPE) == 0
                }
                return needsFolder ? files.subfolders(among: names, in: folder) : names
            }
            matches = try zip(matches, listings).flatMap { folder, names in
                try names.get().map { SourceAddress.join(folder, $0) }
            }
        }
        guard !matches.isEmpty else {
            throw SceneError("no scene matches \(SourceAddress.withoutSecrets(address)); check the pattern")
        }
        return matches
    }
}
