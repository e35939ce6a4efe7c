import Basics
import Blobs
public import Plans
import Requests

/// Describes how a large mosaic is split into sheets, square parts that run as separate jobs. Each sheet's
/// plan is derived from this and from the overview's plan, which lists all scenes unless the sheets search
/// for them (ChildJobs.md, Sheets).
public struct SheetCut: Codable, Hashable, Sendable {
    /// A sheet that may have scenes.
    public struct Sheet: Codable, Hashable, Sendable {
        /// The sheet's position, counted row by row from 1, including empty sheets.
        public let number: Int
        /// The hexadecimal hash of everything that determines the sheet's files.
        public let key: String
        /// The index of the scene group in `InputLocality` that has most of the sheet's scenes.
        public var group: Int?

        private enum CodingKeys: String, CodingKey {
            case number, key
            case group = "place"
        }
    }

    /// The memory and disk space that the largest sheet needs on the node that assembles it.
    public struct Need: Codable, Hashable, Sendable {
        public var memory = 0
        /// The disk space for the task results and the output files.
        public var diskBytes = 0
    }

    /// The width and height of a sheet in pixels.
    public let side: Int
    /// The sheets in ascending order of number.
    public internal(set) var sheets: [Sheet] = []
    /// The requirements of the largest sheet, or nil in the plans of releases up to 0.5.0.
    public internal(set) var need: Need?
    /// Is set if each sheet searches for its own scenes.
    public internal(set) var search: SheetSearch?
    /// The full-resolution grid. It and the settings below differ from those in the overview's plan.
    let grid: Grid
    private let taskEdge: Int
    private let averaging: AveragingRule?
    private let maskBuffer: Double

    init(_ whole: MosaicPlan, side: Int) {
        self.side = side
        grid = whole.grid
        taskEdge = whole.taskEdge
        (averaging, maskBuffer) = (whole.rules.averaging, whole.rules.maskBuffer)
    }

    /// Returns a sheet's position in the mosaic. Its window is empty if there is no such sheet.
    public func position(of number: Int) -> SheetPosition {
        SheetPosition(number: number, in: grid.window, side: side)
    }

    /// Rebuilds the full-resolution plan from the overview's, with only what `MosaicPlan.part` needs.
    func whole(of overview: MosaicPlan) -> MosaicPlan {
        var whole = overview
        whole.grid = grid
        whole.taskEdge = taskEdge
        whole.rules.averaging = averaging
        whole.rules.maskBuffer = maskBuffer
        return whole
    }

    /// Whether the sizes, sheet numbers and keys are valid.
    var isValid: Bool {
        let sizes = 1...Int(Int32.max)
        guard [side, grid.columns, grid.rows, taskEdge, search?.sceneSide ?? 1].allSatisfy(sizes.contains)
        else { return false }
        return zip(sheets, sheets.dropFirst()).allSatisfy { $0.number < $1.number }
            && sheets.allSatisfy {
                (1...SheetPart.maxCount).contains($0.number) && !position(of: $0.number).window.isEmpty
                    && ContentHash(hexadecimal: $0.key) != nil
            }
    }

    /// Returns the disk space per pixel. Each output takes 4.5 bytes in task results and 4.5 in its files.
    static func pixelBytes(of plan: MosaicPlan) -> Int { 9 * plan.layers.count * plan.mosaicCount }

    /// Returns the sheet size for a mosaic that fits on no node's disk, or nil if it fits on one.
    ///
    /// - Parameter room: returns the largest free space of any node, and may stop looking at `enough`.
    public static func side(for plan: MosaicPlan, room: (_ enough: Int) -> Int) -> Int? {
        let pixelBytes = pixelBytes(of: plan)
        let need = plan.grid.columns * plan.grid.rows * pixelBytes
        let free = room(need)
        guard need > free else { return nil }
        var side = SheetPart.defaultSide
        while side > Grid.blockEdge, side * side * pixelBytes > free / 4 { side /= 2 }
        return side
    }
}

extension JobContent {
    /// Returns the content of the job split into sheets: the overview's plan and the `SheetCut`.
    ///
    /// - Throws: `PlanError` when there would be too many sheets.
    public func inSheets(side: Int) throws -> JobContent {
        func hash(_ content: JobContent) -> String {
            let lines = content.job.keys.map { "\($0)" } + content.plan.scenes.map(\.id)
            return "\(ContentHash(of: Array(lines.joined(separator: "\n").utf8)))"
        }
        let name = hash(self)
        var cut = SheetCut(plan, side: side)
        var need = SheetCut.Need()
        cut.sheets = try plan.sheets(side: side).map { position in
            let sheet = try part(SheetPart(plan: name, window: position.window, side: side))
            need.memory = max(need.memory, MemoryNeed(sheet.plan, png: request.png).minimum)
            need.diskBytes = max(need.diskBytes, position.window.count * SheetCut.pixelBytes(of: sheet.plan))
            let scenes = Dictionary(grouping: inputs?.numbers(in: sheet).compactMap(\.self) ?? []) { $0 }
            return SheetCut.Sheet(
                number: position.number(in: plan.grid.window, side: side), key: hash(sheet),
                group: scenes.max { ($0.value.count, $0.key) < ($1.value.count, $1.key) }?.key)
        }
        var overview = try part(
            SheetPart(plan: name, window: plan.grid.window, side: side, scale: plan.overviewScale),
            isOverview: true)
        cut.need = need
        overview.cut = cut
        return overview
    }
}
