package import Basics
package import Requests

/// The part of a request's result that a user looks at, and how it is to be shown (Previews.md).
package struct PreviewView: Codable, Sendable {
    /// The maximum width and height of a view in screen pixels.
    package static let maxSide = 2048

    /// The visible area, or nil for the job's whole area.
    package var area: Area?
    package var width = 1024
    package var height = 1024
    /// The output's name without a period. The default is the first output.
    package var output: String?
    /// The default is the last period that has scenes in view.
    package var period: String?
    /// Whether speed matters more than resolution and dates, because a sharp image will follow.
    package var isCoarse = false
    package var range: ValueRange?
    package var colormap: Colormap?
    /// Whether the client wants the values on the job's grid, and not an image for a web map.
    package var wantsValues = false
    /// Whether the answer has the mean or the areas of classes, for the view and for the request's fields.
    package var wantsNumbers = false
    /// The longitude and latitude of a single pixel whose values replace the image.
    package var point: [Double]?
    /// A newer preview with the same session cancels this one.
    package var session: String?

    private enum CodingKeys: String, CodingKey, CaseIterable {
        case bbox, width, height, output, period, coarse, range, colormap, values, numbers, point, session
    }

    package init() {}

    /// Encodes what decides which pixels are read.
    package func encode(to encoder: any Encoder) throws {
        var keys = encoder.container(keyedBy: CodingKeys.self)
        try keys.encodeIfPresent(area.map { [$0.west, $0.south, $0.east, $0.north] }, forKey: .bbox)
        try keys.encode(width, forKey: .width)
        try keys.encode(height, forKey: .height)
        try keys.encodeIfPresent(output, forKey: .output)
        try keys.encodeIfPresent(period, forKey: .period)
        try keys.encode(isCoarse, forKey: .coarse)
        try keys.encode(wantsNumbers, forKey: .numbers)
        try keys.encodeIfPresent(point, forKey: .point)
    }

    package init(from decoder: any Decoder) throws {
        try refuseUnknownKeys(decoder, allowed: CodingKeys.allCases, of: "view")
        let keys = try decoder.container(keyedBy: CodingKeys.self)
        func numbers(_ key: CodingKeys, _ names: String...) throws -> [Double]? {
            guard let numbers = try keys.decodeIfPresent([Double].self, forKey: key) else { return nil }
            guard numbers.count == names.count else {
                throw RequestError("the view's \(key.rawValue) must be [\(names.joined(separator: ", "))]")
            }
            return numbers
        }
        area = try numbers(.bbox, "west", "south", "east", "north").map {
            Area(west: $0[0], south: $0[1], east: $0[2], north: $0[3]).wrapped
        }
        width = try keys.decodeIfPresent(Int.self, forKey: .width) ?? width
        height = try keys.decodeIfPresent(Int.self, forKey: .height) ?? height
        output = try keys.decodeIfPresent(String.self, forKey: .output)
        period = try keys.decodeIfPresent(String.self, forKey: .period)
        isCoarse = try keys.decodeIfPresent(Bool.self, forKey: .coarse) ?? false
        range = try numbers(.range, "low", "high").map { ValueRange(low: $0[0], high: $0[1]) }
        colormap = try keys.decodeIfPresent(String.self, forKey: .colormap).map { name in
            if let known = Colormap(rawValue: name) { return known }
            let names = Colormap.allCases.map(\.rawValue).joined(separator: ", ")
            throw RequestError("unknown colour map \(RequestError.quoted(name)); use one of \(names)")
        }
        wantsValues = try keys.decodeIfPresent(Bool.self, forKey: .values) ?? false
        wantsNumbers = try keys.decodeIfPresent(Bool.self, forKey: .numbers) ?? false
        point = try numbers(.point, "longitude", "latitude")
        session = try keys.decodeIfPresent(String.self, forKey: .session)
        try validate()
    }

    /// The same view with half the width and height, or nil if that would save little memory.
    package var halved: PreviewView? {
        guard point == nil, width * height > 256 * 256 else { return nil }
        var view = self
        (view.width, view.height) = ((width + 1) / 2, (height + 1) / 2)
        return view
    }

    private func validate() throws {
        try area?.validate()
        try range?.validate()
        guard [width, height].allSatisfy((1...Self.maxSide).contains) else {
            throw RequestError(
                "invalid view of \(width) × \(height) pixels: use sides from 1 to \(Self.maxSide)"
            )
        }
        guard session?.utf8.count ?? 0 <= 64 else {
            throw RequestError("the view's session is too long; use at most 64 bytes")
        }
        guard let point else { return }
        guard abs(point[0]) <= 360, abs(point[1]) <= 90 else {
            throw RequestError(
                "the view's point is not on the globe; give its longitude and latitude in degrees")
        }
        guard !wantsValues else { throw RequestError("the view has both point and values; leave out one") }
    }
}

/// The reason why a valid request has no preview.
package enum PreviewRefusal: Error, CustomStringConvertible {
    case nothingInView(String)
    case tooCostly(String)
    case unreadable(String)

    static let outside = nothingInView("the view is outside the job's area and scenes; move it there")

    package var description: String {
        switch self {
        case .nothingInView(let message), .unreadable(let message): message
        case .tooCostly(let reason): "\(reason); zoom in, or choose fewer dates"
        }
    }
}
