import Basics
import Files
import Products
import Requests

extension SceneResolver {
    /// Returns a line for each scene and each other file that the request would read, with their versions. It
    /// reads no pixels, and a catalogue's items stand for their files.
    ///
    /// - Throws: the errors of `resolve`.
    package func inventory() throws -> [String] {
        var skipped = SkippedScenes()
        let drafts = try selectedDrafts(ReadOptions(request), &skipped).drafts
        let scenes = try work.map(drafts, as: .checking, reading: drafts.lazy.flatMap(\.addresses)) { draft in
            let files = Set(draft.addresses).sorted().map { address in
                draft.isFound && !Location(fileOf: address).isOnDisk
                    ? address : Self.version(of: address, draft.files)
            }
            let facts = [draft.about.acquired, draft.about.cloudCover, draft.about.generated]
            return "\(draft.about.id) \(facts) \(files)"
        }
        let paths =
            request.rasterPaths + [request.clipPath, request.fieldsPath, request.maskPath].compactMap(\.self)
        // The id of a job already says what its result holds.
        let others = try paths.filter { ResultAddress($0) == nil }.map { path in
            let location = try providers.location(of: path)
            let files = SceneFiles(on: location.disk, registry)
            return Self.version(of: files.address(of: location.path), files)
        }
        return try scenes.map { try $0.get() }.sorted() + others
    }

    private static func version(of address: String, _ files: SceneFiles) -> String {
        files.status(address).map { "\(address) \($0.size) \($0.modified)" } ?? address
    }
}
