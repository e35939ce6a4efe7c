/// A part of another job's mosaic: one of the sheets that a large mosaic is cut into, or an overview of all.
/// Nodes write it into the requests of jobs that they hand out themselves (Jobs.md, Sheets).
public struct SheetPart: Codable, Hashable, Sendable {
    /// The digest of the whole mosaic's plan, in hexadecimal.
    public var plan: String
    /// In pixels of that plan.
    public var window: PixelWindow
    /// That of all sheets but those at the edges.
    public var side: Int
    /// How many of these pixels make a side of one here.
    public var scale: Int

    public init(plan: String, window: PixelWindow, side: Int, scale: Int = 1) {
        (self.plan, self.window, self.side, self.scale) = (plan, window, side, scale)
    }

    /// The pixels of an overview's longer side, at most about.
    public static let overviewSide = 4096
    /// The side of a sheet where nobody chose one.
    public static let usualSide = 16_384
    /// A mosaic has at most so many sheets.
    public static let most = 65_535

    /// - Throws: `RequestError` for what no node writes.
    func validate() throws {
        let largest = Int(Int32.max)
        guard plan.utf8.count == 64, plan.allSatisfy(\.isHexDigit), window.x >= 0, window.y >= 0,
            (1...largest).contains(window.width), (1...largest).contains(window.height),
            (1...largest).contains(side), (1...largest).contains(scale)
        else { throw RequestError("`sheet` is for nodes; to cut a mosaic into sheets, use `sheets`") }
    }
}
