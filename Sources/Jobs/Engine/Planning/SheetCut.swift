import Blobs
public import Mosaic

/// How a mosaic is cut into sheets. With the plan of its overview, which has all scenes, this is all that the
/// plan of each sheet is made of (Jobs.md, Sheets).
public struct SheetCut: Codable, Hashable, Sendable {
    /// One that a scene touches.
    public struct Sheet: Codable, Hashable, Sendable {
        /// Counted row by row from 1, the empty places too.
        public let number: Int
        /// A hash of all that decides its files, in hexadecimal.
        public let key: String
        /// The number in `InputPlaces` of the place with most of its scenes.
        public var place: Int?
    }

    /// The bytes that the largest sheet needs on its home node.
    public struct Need: Codable, Hashable, Sendable {
        public var memory = 0
        /// Covers the results of its tasks and its files.
        public var diskBytes = 0
    }

    /// Of a sheet, in pixels.
    public let side: Int
    /// Ascending.
    public internal(set) var sheets: [Sheet] = []
    /// Is nil in the plans of releases up to 0.5.0.
    public internal(set) var need: Need?
    /// What is different in the overview's plan.
    let grid: Grid
    private let taskEdge: Int
    private let averaging: AveragingRule?
    private let maskBuffer: Double

    init(_ whole: MosaicPlan, side: Int) {
        (self.side, grid, taskEdge) = (side, whole.grid, whole.taskEdge)
        (averaging, maskBuffer) = (whole.rules.averaging, whole.rules.maskBuffer)
    }

    /// The place of a sheet; its window is empty when the mosaic has no such sheet.
    public func place(of number: Int) -> SheetPlace {
        SheetPlace(number: number, in: grid.window, side: side)
    }

    /// The plan of the whole mosaic, as far as `MosaicPlan.part` reads it.
    func whole(of overview: MosaicPlan) -> MosaicPlan {
        var whole = overview
        (whole.grid, whole.taskEdge) = (grid, taskEdge)
        (whole.rules.averaging, whole.rules.maskBuffer) = (averaging, maskBuffer)
        return whole
    }

    /// Whether a planner could have made it.
    var isSound: Bool {
        let sizes = 1...Int(Int32.max)
        guard [side, grid.columns, grid.rows, taskEdge].allSatisfy(sizes.contains) else { return false }
        return zip(sheets, sheets.dropFirst()).allSatisfy { $0.number < $1.number }
            && sheets.allSatisfy {
                (1...SheetPart.most).contains($0.number) && !place(of: $0.number).window.isEmpty
                    && ContentHash(hexadecimal: $0.key) != nil
            }
    }

    /// The results of tasks and the files made of them take twice 4.5 bytes for a pixel of an output.
    static func pixelBytes(of plan: MosaicPlan) -> Int { 9 * plan.indices.count * plan.mosaicCount }

    /// The side of the sheets of a mosaic for which no node has room; nil: one has.
    ///
    /// - Parameter room: the most bytes that are free on the disk of any node, as far as that matters.
    public static func side(for plan: MosaicPlan, room: (_ enough: Int) -> Int) -> Int? {
        let pixelBytes = pixelBytes(of: plan)
        let need = plan.grid.columns * plan.grid.rows * pixelBytes
        let free = room(need)
        guard need > free else { return nil }
        var side = SheetPart.usualSide
        while side > MosaicPlan.blockEdge, side * side * pixelBytes > free / 4 { side /= 2 }
        return side
    }
}

extension JobContent {
    /// What the job of a mosaic in sheets has: the plan of its overview, and the cut.
    ///
    /// - Throws: `PlanError` when there would be too many sheets.
    public func inSheets(side: Int) throws -> JobContent {
        func hash(_ content: JobContent) -> String {
            let words = content.job.keys.map { "\($0)" } + content.plan.scenes.map(\.id)
            return "\(ContentHash(of: Array(words.joined(separator: "\n").utf8)))"
        }
        let name = hash(self)
        var (cut, need) = (SheetCut(plan, side: side), SheetCut.Need())
        cut.sheets = try plan.sheets(side: side).map { place in
            let sheet = try part(SheetPart(plan: name, window: place.window, side: side))
            need.memory = max(need.memory, MemoryNeed(sheet.plan, png: request.png).minimum)
            need.diskBytes = max(need.diskBytes, place.window.count * SheetCut.pixelBytes(of: sheet.plan))
            let scenes = Dictionary(grouping: inputs?.numbers(in: sheet).compactMap(\.self) ?? []) { $0 }
            return SheetCut.Sheet(
                number: place.number(in: plan.grid.window, side: side), key: hash(sheet),
                place: scenes.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key)
        }
        var overview = try part(
            SheetPart(plan: name, window: plan.grid.window, side: side, scale: plan.overviewScale))
        cut.need = need
        overview.cut = cut
        return overview
    }
}
