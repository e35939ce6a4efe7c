package import Basics
import Cluster
package import Engine
import Foundation
import NodeState
import Plans
package import Requests
import Threads
import Transfers

/// Reads a mosaic at a low resolution from the overviews in the files of its sheets, on whichever nodes store
/// them.
package final class SheetPixels: Sendable {
    /// A window of one sheet's raster, after it has been halved `level` times.
    private struct Piece: Hashable {
        let outputs: Digest?
        let output: String
        let window: PixelWindow
        let level: Int
    }

    private static let parallelReads = 8

    private let functions: NodeFunctions?
    private let cluster: ClusterCalls
    /// The map of a running job asks for the same pieces whenever another sheet has ended.
    private let cache = SharedCache<Piece, [Float]>(limit: 16 << 20, yieldsMemory: true)

    init(functions: NodeFunctions?, cluster: ClusterCalls) {
        self.functions = functions
        self.cluster = cluster
    }

    /// Returns what the tasks of an overview read, or nil for other plans. An empty sheet has no sheets to
    /// read.
    func reader(for content: JobContent) -> OpenJob.SheetReading? {
        guard case .overview(_, let sheets) = content.plan.result else { return nil }
        return { [self, cut = content.cut] in
            try read($0, $1, scale: sheets.scale, from: cut, isForMap: false)
        }
    }

    /// Returns the planes of an output in a window of the mosaic after it has been shrunk by `scale`.
    ///
    /// - Parameter isForMap: leaves out the sheets that have not ended.
    /// - Throws: `RasterError` if a sheet is unavailable.
    package func read(
        _ output: OutputLayer, _ window: PixelWindow, scale: Int, from cut: SheetCut?, isForMap: Bool
    ) throws -> [Float] {
        var values = [Float](repeating: .nan, count: output.planeCount * window.count)
        guard let cut else { return values }
        let touched = cut.sheets.compactMap { sheet -> (number: Int, key: Digest, window: PixelWindow)? in
            let whole = cut.position(of: sheet.number).window
            let scaled = PixelWindow(
                x: whole.x / scale, y: whole.y / scale, width: (whole.width + scale - 1) / scale,
                height: (whole.height + scale - 1) / scale)
            return scaled.intersection(window).isEmpty
                ? nil : Digest(hexadecimal: sheet.key).map { (sheet.number, $0, scaled) }
        }
        let variants = cluster.sheets(Set(touched.map(\.key)))
        let threads = TransferQueue(
            "sheet pixel downloads", atOnce: max(1, min(Self.parallelReads, touched.count)))
        defer { threads.close() }
        var reads: [(sheet: Int, part: PixelWindow, answer: BlockingFuture<[Float]?>)] = []
        for sheet in touched {
            let jobs = variants[sheet.key]?.finished ?? []
            let hasFailed = variants[sheet.key]?.hasFailed == true
            // The overview of one plan keeps its task keys from run to run, so it must not be stored with a
            // gap.
            if !isForMap, cut.search == nil, hasFailed || jobs.first?.isComplete == false {
                throw RasterError("sheet \(sheet.number) is incomplete", .damaged)
            }
            if isForMap ? jobs.isEmpty : hasFailed { continue }
            for part in sheet.window.intersection(window).blocks {
                let piece = Piece(
                    outputs: jobs.first?.state.outcome.outputs, output: output.name,
                    window: part.offset(x: -sheet.window.x, y: -sheet.window.y),
                    level: scale.trailingZeroBitCount)
                let answer = BlockingFuture<[Float]?>()
                threads.add {
                    answer.resolve(
                        .success(self.fetch(piece, output.planeCount, from: jobs, caches: isForMap)))
                }
                reads.append((sheet.number, part, answer))
            }
        }
        for (sheet, part, answer) in reads {
            guard let planes = try answer.wait() else {
                throw RasterError("no reachable node has sheet \(sheet)", .unreachable)
            }
            for line in 0..<planes.count / part.width {
                let (plane, row) = line.quotientAndRemainder(dividingBy: part.height)
                let start =
                    plane * window.count + (part.y - window.y + row) * window.width + part.x - window.x
                values.replaceSubrange(
                    start..<start + part.width, with: planes[(line * part.width)...].prefix(part.width))
            }
        }
        return values
    }

    /// Returns nil if no node sends the piece. A sheet without this output sends one plane of nodata.
    private func fetch(_ piece: Piece, _ planeCount: Int, from jobs: [JobHeader], caches: Bool) -> [Float]? {
        if let known = cache[piece] { return known }
        for job in jobs {
            let question = FunctionQuestion.pixels(
                sheet: "\(job.id)", output: piece.output, piece.window, level: piece.level,
                acceptsBinary: true)
            for node in job.outputReplicas {
                guard let data = functions?.ask(question, of: node)?.pixels else { continue }
                let values = data.withUnsafeBytes { Array($0.bindMemory(to: Float.self)) }
                let count = piece.window.count
                guard
                    values.count == planeCount * count || values.count == count && values.allSatisfy(\.isNaN)
                else { continue }
                if caches { cache.insert(values, for: piece, cost: data.count) }
                return values
            }
        }
        return nil
    }
}
