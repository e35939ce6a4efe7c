public import Mosaic

/// Where and when a request's scenes are, as far as the request itself tells: no file is opened.
public struct RequestSubject: Sendable {
    /// The middle of its area, else of its first found scene, in degrees.
    public let middle: (longitude: Double, latitude: Double)?
    /// Of Sentinel-2, sorted.
    public let tiles: [String]
    public let dates: DateRange?

    public init(_ request: MosaicRequest) {
        let (found, names) = (request.found ?? [], request.scenes.map(SourceAddress.name))
        let ring = found.first?.footprint?.rings.first ?? []
        let corners = request.area.map { [$0.west, $0.south, $0.unwrappedEast, $0.north] } ?? ring
        let middles = [0, 1].compactMap { axis -> Double? in
            let numbers = stride(from: axis, to: corners.count, by: 2).map { corners[$0] }
            return numbers.min().flatMap { low in numbers.max().map { (low + $0) / 2 } }
        }
        middle = middles.count == 2 ? (middles[0].remainder(dividingBy: 360), middles[1]) : nil
        let form = compiled(/_T?([0-9]{2}[A-Z]{3})_/)
        tiles = Set(
            found.compactMap(\.tile) + names.compactMap { $0.firstMatch(of: form).map { String($0.1) } }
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
