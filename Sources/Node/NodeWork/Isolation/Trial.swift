import Engine
import Functions
import Plans
import Platform
package import Previews
import Projection
import Requests
import Scenes
import Threads
import Vectors

/// The reading that a child process does ahead of an inquiry, only to show that it causes no crash.
package enum Trial: Codable, Sendable {
    /// Opens the files that define the area of a search.
    case area
    case identifiers
    case plan
    case sample
    case preview(PreviewView)
    case uploadedFields
    case uploadedClip

    /// Is equal for trials that read the same parts of their files, apart from the view.
    var kind: Int {
        switch self {
        case .area: 0
        case .identifiers: 1
        case .plan: 2
        case .sample: 3
        case .preview: 4
        case .uploadedFields, .uploadedClip: 5
        }
    }

    /// Reads in the child process.
    func run(
        _ order: PlanningOrder, upload: [UInt8], signer: any FileSigner, work: PlanningWork, store: String,
        python: PythonSetup?
    ) throws {
        let (request, disks) = (order.request, order.disks)
        func planned() throws -> (plan: MosaicPlan, sources: PlanSources) {
            try JobPlanner(request, providers: disks, signer: signer, scope: order.scope).planned(work: work)
        }
        switch self {
        case .area: _ = try request.searchedArea(disks)
        case .identifiers: try SceneResolver(request: request, providers: disks).checkIdentifiers()
        case .plan: _ = try planned()
        case .sample:
            let (plan, sources) = try planned()
            _ = try FunctionChunks(plan, of: request, from: sources).sample()
        case .preview(let view):
            let host = PreviewHost(
                find: { request, _, _ in SearchedRequest(request) }, providers: { _ in disks },
                gapsInLists: { [] },
                signer: signer, python: python.map { PythonPool($0, slots: 1) })
            let limits = MachineLimits(threads: 1, memory: MemoryBudget.shared.limit ?? MachineSize.memory)
            var preview = try Preview(
                request, view, host: host, cache: PreviewCache(limits: limits, spillFolder: store),
                stop: StopSignal())
            guard let point = view.point else {
                let raster = try preview.render().raster
                _ = try preview.numbers(of: raster)
                return
            }
            _ = try preview.pixel(longitude: point[0], latitude: point[1])
        case .uploadedFields: _ = try FieldFile.read(uploaded: upload, for: request).geoJSONInDegrees()
        case .uploadedClip: _ = try Clip.read(uploaded: upload)
        }
    }
}
