import Cluster
import Engine
import Foundation
public import NodeState
import Plans
import Wire

/// A sheet (one tile of a large mosaic that is split into files) and the job that produces it.
public struct SheetView: Sendable {
    /// The sheet's job, which appears as cancelled if it was deleted under release 0.3.0.
    public let job: JobView
    /// The sheet's position in the mosaic, counted from the upper left.
    public let column: Int
    public let row: Int
}

/// Looks up the sheets of a mosaic, which users see as a single job (ChildJobs.md, Sheets).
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
        let known = await loop.readState { node in
            node.jobs.map {
                (all: $0.jobTable.children(.sheet, of: id, includingDeleted: true), view: $0.view)
            }
        }
        guard let (all, view) = known else { return [] }
        func best(_ jobs: [JobHeader]) -> JobView? {
            (jobs.filter { !$0.isDeleted }.bestSheet(in: view) ?? jobs.first).map {
                JobView($0.seen(in: view))
            }
        }
        let byNumber = Dictionary(grouping: all) { $0.origin?.number ?? 0 }
        guard let cut = try await cut(of: job, isLegacy: all.allSatisfy { $0.origin?.key == .unknownSheet })
        else {
            return byNumber.sorted { $0.key < $1.key }.compactMap { _, jobs in
                best(jobs.filter { $0.origin?.key == .unknownSheet }).flatMap(SheetView.init(legacy:))
            }
        }
        let sheets = cut.sheets.compactMap { sheet -> SheetView? in
            let key = Digest(hexadecimal: sheet.key).map(ChildKey.sheet)
            let position = cut.position(of: sheet.number)
            return best(byNumber[sheet.number, default: []].filter { $0.origin?.key == key })
                .map { SheetView(job: $0, column: position.column, row: position.row) }
        }
        guard sheets.count == cut.sheets.count || job.outputs == nil else {
            throw RuntimeError(
                "node \(self.id) knows only \(sheets.count) of the \(cut.sheets.count) sheets of job \(id); "
                    + "start the nodes that have the others, or compute those sheets again: arbutus resume "
                    + "\(id)")
        }
        return sheets
    }

    /// Returns whether a job's mosaic is split into sheets, in which case its own outputs are an overview.
    public func exist(for job: JobView) async -> Bool {
        guard job.header.termState.sheets == nil else { return true }
        return await loop.readState { [id = job.id] in
            $0.jobs?.jobTable.children(.sheet, of: id).isEmpty == false
        }
    }

    /// Returns how a mosaic is split into sheets. Returns nil if it is not split, or if release 0.3.0 split
    /// it, whose sheets are found without the plan.
    private func cut(of job: JobView, isLegacy: Bool) async throws -> SheetCut? {
        switch await Result.of({ try await plans.grid(of: job) }) {
        case .success(let grid): return grid?.sheets?.cut
        case .failure(let error):
            guard isLegacy, job.header.termState.sheets == nil else { throw error }
            return nil
        }
    }

    /// Returns the sheets and the partitions of each parent job, without the superseded ones.
    func jobs(of parents: Set<JobID>) async -> [JobID: [JobView]] {
        await loop.readState { node in
            guard let jobs = node.jobs else { return [:] }
            return parents.reduce(into: [:]) { sheets, parent in
                let found = jobs.jobTable.children(of: parent).filter {
                    !jobs.jobTable.isSuperseded($0, in: jobs.view)
                }.map { JobView($0.seen(in: jobs.view)) }
                if !found.isEmpty { sheets[parent] = found }
            }
        }
    }
}

extension SheetView {
    var cell: SheetLayout.Cell { SheetLayout.Cell(column: column, row: row) }

    /// Creates the view of a sheet of release 0.3.0, whose title ends with its column and row.
    fileprivate init?(legacy job: JobView) {
        guard let position = job.header.sheetPosition else { return nil }
        self.init(job: job, column: position.column, row: position.row)
    }
}
