import Basics
import Products
import Requests

/// Converts the results of a search on the nodes' disks into scene drafts, by reading their paths again. A
/// draft is a scene as known from names and metadata.
struct ListedDrafts {
    let request: MosaicRequest
    let providers: SceneProviders
    let registry: SceneFiles.FileRegistry
    let readOptions: ReadOptions

    /// Returns the drafts in search order, except for scenes that the request also names directly.
    ///
    /// - Parameter skipped: collects the scenes that are missing or damaged.
    /// - Throws: `SceneError` for an invalid path; `RasterError` for a node that may answer later.
    func drafts(_ skipped: inout SkippedScenes, by work: PlanningWork) throws -> [SceneDraft] {
        let named = try Set(request.scenes.map(SourceAddress.virtualPath))
        // A folder may hold scenes of several dates, of which the search selected only some.
        let addresses = Set((request.found ?? []).compactMap(\.address)).subtracting(named).sorted()
        var unassigned = request
        unassigned.bands = [:]
        var lookup = SceneLookup(request: unassigned, readOptions: readOptions, work: work)
        // Other nodes derive the read options from the request, whose `bands` was just cleared.
        if readOptions.assignsBands { lookup.work.helpers = nil }
        let found = try lookup.find(addresses.map { try providers.lookup(of: $0, registry) })
        let known = Dictionary(
            uniqueKeysWithValues: zip(
                addresses, found.map { $0.map { Dictionary(grouping: $0.drafts, by: \.about.id) } }))
        var drafts: [SceneDraft] = []
        for scene in request.found ?? [] {
            guard let address = scene.address, let result = known[address] else { continue }
            do {
                guard let sceneDrafts = try result.get()[scene.id] else {
                    throw SceneError(
                        "cannot read scene \(scene.id.onOneLine): it is no longer at \(address.onOneLine)")
                }
                for var draft in sceneDrafts {
                    draft.isFound = true
                    if request.mask != .none { draft.dropRemoteFlags() }
                    drafts.append(draft)
                }
            } catch let error as RasterError where error.failure?.isTransient == true {
                throw error
            } catch {
                skipped.add(scene.id, error)
            }
        }
        return drafts
    }

}
