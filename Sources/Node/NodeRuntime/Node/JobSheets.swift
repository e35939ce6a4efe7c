import Cluster
import Engine
import Foundation
import Mosaic
import Raster
import Wire

/// A sheet of a mosaic, and the job that makes it.
public struct SheetView: Sendable {
    /// Cancelled, where a node of release 0.3.0 has deleted the sheet.
    public let job: JobView
    /// Its place among the others, counted from the upper left.
    public let column: Int
    public let row: Int
}

/// Mosaics that are cut into sheets: for people they are one job (Jobs.md, Sheets).
public struct JobSheets: Sendable {
    let id: NodeID
    let loop: NodeLoop
    let plans: JobPlans

    /// The jobs that make the sheets of a job's mosaic, row by row; none for other jobs.
    ///
    /// - Throws: `RuntimeError` when the mosaic is finished and this node does not know all of them, or
    ///   cannot get its plan.
    public func all(of job: JobView) async throws -> [SheetView] {
        let id = job.id
        let known = await loop.look { node in
            node.jobs.map { (all: $0.book.sheets(of: id, includingDeleted: true), view: $0.view) }
        }
        guard let (children, view) = known else { return [] }
        let all = children.filter { $0.sheet?.isPartition == false }
        func best(_ jobs: [JobHeader]) -> JobView? {
            (jobs.filter { !$0.isDeleted }.bestSheet(in: view) ?? jobs.first).map {
                JobView($0.seen(in: view))
            }
        }
        let byNumber = Dictionary(grouping: all) { $0.sheet?.number ?? 0 }
        guard let cut = try await cut(of: job, isLegacy: all.allSatisfy { $0.sheet?.key == nil }) else {
            return byNumber.sorted { $0.key < $1.key }.compactMap { _, jobs in
                best(jobs.filter { $0.sheet?.key == nil }).flatMap(SheetView.init(legacy:))
            }
        }
        let sheets = cut.sheets.compactMap { sheet -> SheetView? in
            let (key, place) = (Digest(hexadecimal: sheet.key), cut.place(of: sheet.number))
            return best(byNumber[sheet.number, default: []].filter { $0.sheet?.key == key })
                .map { SheetView(job: $0, column: place.column, row: place.row) }
        }
        guard sheets.count == cut.sheets.count || job.outputs == nil else {
            throw RuntimeError(
                "node \(self.id) knows only \(sheets.count) of the \(cut.sheets.count) sheets of job \(id); "
                    + "start the nodes that have the others, or make them again with arbutus resume \(id)")
        }
        return sheets
    }

    /// Whether a job's own outputs are the overview of a mosaic in sheets.
    public func exist(for job: JobView) async -> Bool {
        guard job.header.reign.sheets == nil else { return true }
        return await loop.look { [id = job.id] in
            $0.jobs?.book.sheets(of: id).contains { $0.sheet?.isPartition == false } == true
        }
    }

    /// How a job's plan is cut; nil for a mosaic in one piece, and for one that release 0.3.0 cut, whose
    /// sheets are found without the plan.
    private func cut(of job: JobView, isLegacy: Bool) async throws -> SheetCut? {
        switch await Result.of({ try await plans.grid(of: job) }) {
        case .success(let grid): return grid?.sheets?.cut
        case .failure(let error):
            guard isLegacy, job.header.reign.sheets == nil else { throw error }
            return nil
        }
    }

    /// All jobs with sheets of these mosaics, also those that wait to be replaced.
    func jobs(of wholes: Set<JobID>) async -> [JobID: [JobView]] {
        await loop.look { node in
            guard let jobs = node.jobs else { return [:] }
            return wholes.reduce(into: [:]) { sheets, whole in
                let found = jobs.book.sheets(of: whole).map { JobView($0.seen(in: jobs.view)) }
                if !found.isEmpty { sheets[whole] = found }
            }
        }
    }
}

extension SheetView {
    var cell: SheetLayout.Cell { SheetLayout.Cell(column: column, row: row) }

    /// A sheet of release 0.3.0, whose title ends with its place.
    fileprivate init?(legacy job: JobView) {
        let numbers = job.title.split { $0 == " " || $0 == "," }.suffix(2).compactMap { Int($0) }
        guard numbers.count == 2 else { return nil }
        self.init(job: job, column: numbers[0], row: numbers[1])
    }
}
