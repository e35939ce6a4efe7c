public import Basics
public import Requests

/// Summarises the location and dates of a request's scenes from the request alone, without opening files.
public struct RequestExtent: Sendable {
    /// The centre of the request's area, or else of its first search result, in degrees.
    public let centre: (longitude: Double, latitude: Double)?
    /// The sorted Sentinel-2 tile ids.
    public let tiles: [String]
    public let dates: DateRange?

    public init(_ request: MosaicRequest) {
        let found = request.found ?? []
        let names = request.scenes.map(SourceAddress.name)
        let ring = found.first?.footprint?.rings.first ?? []
        let coordinates = request.area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] } ?? ring
        let middles = [0, 1].compactMap { axis -> Double? in
            let numbers = stride(from: axis, to: coordinates.count, by: 2).map { coordinates[$0] }
            return numbers.min().flatMap { low in numbers.max().map { (low + $0) / 2 } }
        }
        centre = middles.count == 2 ? (middles[0].remainder(dividingBy: 360), middles[1]) : nil
        let tilePattern = compiled(/_T?([0-9]{2}[A-Z]{3})_/)
        tiles = Set(
            found.compactMap(\.tile)
                + names.compactMap { $0.firstMatch(of: tilePattern).map { String($0.1) } }
        ).sorted()
        let named = names.compactMap { name in
            ProductName(name).times.first.flatMap(Timestamp.seconds) ?? NamedDate.ofLandsat(name)
                ?? NamedDate.of([name]).flatMap { $0.end == nil ? $0.start : nil }
        }
        let times = (found.compactMap(\.acquired) + named).filter { request.datetime?.contains($0) ?? true }
        dates =
            times.min().flatMap { first in times.max().map { DateRange(from: first, to: $0) } }
            ?? request.search?.datetime ?? request.datetime
    }
}
