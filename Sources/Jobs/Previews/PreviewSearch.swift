import Basics
import Engine
import Requests
import Threads

/// Finds the scenes of a preview. These are all scenes of the job, unless that would take too long.
struct PreviewSearch {
    private static let narrowingNote =
        "The job is large, so only the scenes in view were planned. The job's grid and dates may differ."

    /// The request with its search results.
    private(set) var request: MosaicRequest
    /// Says how the scenes differ from the job's.
    private(set) var approximations: [String] = []

    init(_ submitted: MosaicRequest, _ view: PreviewView, host: PreviewHost, cache: PreviewCache) throws {
        request = submitted
        if request.hasPendingSearch, request.area == nil, request.clip == nil, request.like == nil {
            request.area = view.area
        }
        try request.validateNew()
        if request.hasPendingSearch { try search(view, host, cache) }
        if let area = view.area, let found = request.found, found.count > PreviewLimits.wholeJobScenes {
            let visible = found.filter { $0.area?.overlap(with: area) != nil || $0.area == nil }
            guard !visible.isEmpty else { throw PreviewRefusal.outside }
            if 2 * visible.count <= found.count {
                request.found = visible
                if !approximations.contains(Self.narrowingNote) { approximations.append(Self.narrowingNote) }
            }
        }
        try thin(isCoarse: view.isCoarse)
    }

    private mutating func search(_ view: PreviewView, _ host: PreviewHost, _ cache: PreviewCache) throws {
        var area = try request.searchedArea(host.providers(request)).parts[0]
        guard let visible = area.overlap(with: view.area ?? area) else { throw PreviewRefusal.outside }
        let size = area.unwrapped.size
        if request.search?.searchesNodes == false,
            size > max(PreviewLimits.wholeJobSquareDegrees, 2 * visible.unwrapped.size)
        {
            area = visible
            if request.like == nil { request.area = visible }
            approximations = [Self.narrowingNote]
        }
        let bands = try request.neededBands()
        let key = try SearchKey(request, in: area, bands: bands)
        let names = try request.bandIdentifiers().subtracting(bands)
        let gaps = request.search?.searchesNodes == true ? host.gapsInLists().joined(separator: "; ") : ""
        if !gaps.isEmpty { approximations.append("Scenes may be missing: \(gaps).") }
        do {
            let known = cache.searches[key].flatMap { $0.serves(names) ? $0.result : nil }
            let result = try known ?? host.find(request, area, bands)
            // The nodes' lists are in memory, and change whenever somebody adds a scene.
            if known == nil, request.search?.searchesNodes == false {
                cache.searches[key] = KnownSearch(result: result, names: names)
            }
            request.search = result.request.search
            request.found = result.request.found
        } catch let excess as TooManyScenes {
            throw PreviewRefusal.tooCostly(excess.finding)
        } catch let error where !gaps.isEmpty {
            throw PreviewRefusal.unreadable("\(gaps). The other nodes were searched: \(error)")
        }
    }

    /// Leaves out dates before any file is opened.
    private mutating func thin(isCoarse: Bool) throws {
        let timeline = try request.timeline()
        let all = request.found ?? []
        let needed = all.filter { $0.acquired.map(timeline.needs) ?? true || $0.period != nil }
        let candidates = needed.map { scene in
            let brackets = timeline.brackets.map { bracket in
                scene.acquired.map { timeline.holds($0, in: bracket) } == true
            }
            return DateThinning.Candidate(
                group: "\(scene.collection) \(scene.locationKey) \(brackets)",
                date: scene.acquired.map(Timestamp.day) ?? scene.id, cost: 1)
        }
        // A series keeps its dates, because they decide which periods exist.
        let maxDates =
            isCoarse && request.each == nil && request.function == nil ? PreviewLimits.coarseDates : .max
        let thinning = DateThinning(candidates, keepsFirst: false)
        guard let kept = thinning.fitting(Double(PreviewLimits.maxScenes), maxDates: maxDates) else {
            throw PreviewRefusal.tooCostly(
                "the view needs more than \(PreviewLimits.maxScenes) scenes for a single date")
        }
        guard kept.count < needed.count else { return }
        request.found = kept.map { needed[$0] }
        approximations.append("Only \(kept.count) of the \(needed.count) scenes that were found are used.")
    }
}

extension FoundScene {
    /// The bounding box of the footprint, if there is one.
    fileprivate var area: Area? {
        let numbers = (footprint?.rings ?? []).flatMap(\.self)
        let axes = [0, 1].map { stride(from: $0, to: numbers.count, by: 2).map { numbers[$0] } }
        guard let west = axes[0].min(), let east = axes[0].max(), let south = axes[1].min(),
            let north = axes[1].max()
        else { return nil }
        return east - west > 180 ? nil : Area(west: west, south: south, east: east, north: north)
    }
}
