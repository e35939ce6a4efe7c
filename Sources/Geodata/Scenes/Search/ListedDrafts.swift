import Mosaic
import Raster

/// Scenes that were found on the disks of nodes: what lies at their paths now.
struct ListedDrafts {
    let request: MosaicRequest
    let owners: SceneOwners
    let ledger: SceneFiles.Ledger
    let wishes: ReadingWishes

    /// In the order in which they were found. One that a user also named is not there twice.
    ///
    /// - Parameter lost: takes those that are gone or damaged.
    /// - Throws: `SceneError` for a path that is none; `RasterError` for a node that may answer later.
    func drafts(_ lost: inout LostScenes, by work: PlanningWork) throws -> [SceneDraft] {
        let named = try Set(request.scenes.map(SourceAddress.virtualPath))
        // A folder may hold scenes of several dates, of which the search took some.
        let places = Set((request.found ?? []).compactMap(\.address)).subtracting(named).sorted()
        let found = try work.map(places, as: .finding, reading: places) { try self.drafts(at: $0) }
        let known = Dictionary(uniqueKeysWithValues: zip(places, found))
        var drafts: [SceneDraft] = []
        for scene in request.found ?? [] {
            guard let address = scene.address, let there = known[address] else { continue }
            do {
                let own = try there.get().filter { $0.about.id == scene.id }
                guard !own.isEmpty else {
                    throw SceneError(
                        "cannot read scene \(scene.id.onOneLine): it is no longer at \(address.onOneLine)")
                }
                drafts += own
            } catch let error as RasterError where error.failure?.passes == true {
                throw error
            } catch {
                lost.add(scene.id, error)
            }
        }
        return drafts
    }

    private func drafts(at address: String) throws -> [SceneDraft] {
        let place = try owners.place(of: address)
        let files = SceneFiles(on: place.disk, ledger)
        let found = try SceneFinder(bands: [:], files: files, wishes: wishes).drafts(
            files.address(of: place.path), called: address)
        return found.drafts.map { draft in
            var draft = draft
            (draft.files, draft.isFound) = (files, true)
            if request.mask != .none { draft.dropFlagsElsewhere() }
            return draft
        }
    }
}
