public import Basics

/// Identifies the part of a large mosaic that a child job renders: one square file (a sheet), or the
/// overview. Nodes put it in the requests of the child jobs (ChildJobs.md, Sheets).
public struct SheetPart: Codable, Hashable, Sendable {
    /// The digest of the whole mosaic's plan, in hexadecimal.
    public var plan: String
    /// The part's window in pixels of the whole mosaic.
    public var window: PixelWindow
    /// The side of a full sheet in pixels.
    public var side: Int
    /// The downsampling factor, which is 1 for a sheet.
    public var scale: Int
    /// When the sheet searched for its scenes, in RFC 3339. It is nil if the whole mosaic had one search.
    public var searched: String?

    public init(plan: String, window: PixelWindow, side: Int, scale: Int = 1) {
        self.plan = plan
        self.window = window
        self.side = side
        self.scale = scale
    }

    /// The approximate maximum of an overview's longer side, in pixels.
    public static let overviewSide = 4096
    /// The default side of a sheet in pixels.
    public static let defaultSide = 16_384
    /// The maximum number of sheets per mosaic.
    public static let maxCount = 65_535

    /// - Throws: `RequestError` if the digest or a size is invalid.
    func validate() throws {
        let largest = Int(Int32.max)
        guard plan.utf8.count == 64, plan.allSatisfy(\.isHexDigit), window.x >= 0, window.y >= 0,
            (1...largest).contains(window.width), (1...largest).contains(window.height),
            (1...largest).contains(side), (1...largest).contains(scale)
        else {
            throw RequestError("`sheet` is set only by nodes; to split a mosaic into sheets, use `sheets`")
        }
    }
}
