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
        var unassigned = request
        unassigned.bands = [:]
        var lookup = SceneLookup(request: unassigned, wishes: wishes, work: work)
        // Helpers derive the wishes from the request, which no longer says that it assigns bands.
        if wishes.assignsBands { lookup.work.helpers = nil }
        let found = try lookup.find(places.map { try owners.lookup(of: $0, ledger) })
        let known = Dictionary(
            uniqueKeysWithValues: zip(
                places, found.map { $0.map { Dictionary(grouping: $0.drafts, by: \.about.id) } }))
        var drafts: [SceneDraft] = []
        for scene in request.found ?? [] {
            guard let address = scene.address, let there = known[address] else { continue }
            do {
                guard let own = try there.get()[scene.id] else {
                    throw SceneError(
                        "cannot read scene \(scene.id.onOneLine): it is no longer at \(address.onOneLine)")
                }
                for var draft in own {
                    draft.isFound = true
                    if request.mask != .none { draft.dropFlagsElsewhere() }
                    drafts.append(draft)
                }
            } catch let error as RasterError where error.failure?.passes == true {
                throw error
            } catch {
                lost.add(scene.id, error)
            }
        }
        return drafts
    }

}
