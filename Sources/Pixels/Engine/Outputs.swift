import Blobs
import Mosaic

/// The second half of a job, the same for one machine and for a cluster's coordinator: results become files
/// in a folder, which appear there together.
struct Outputs {
    let job: RenderPlan
    let overlay: Overlay?
    /// Who made the tasks, as far as it is known; nil: this process.
    let makers: [Int: JobAssembler.Maker]?

    /// What was written.
    struct Made {
        let products: [IndexProduct]
        /// The files beside COG and PNG.
        let sideFiles: [WrittenFile]
        /// Files of others that lay in the way, and what they are called now.
        let renamed: [(old: String, new: String)]

        /// All files in the order of their making.
        var files: [WrittenFile] {
            products.flatMap(\.files) + sideFiles
        }
    }

    /// - Throws: `EngineError` when the overlay cannot be placed.
    init(_ job: RenderPlan, makers: [Int: JobAssembler.Maker]? = nil) throws {
        self.job = job
        self.makers = makers
        overlay = try job.request.overlay ? Overlay(of: job.plan.grid, cutTo: job.request.area) : nil
    }

    /// Makes all files and publishes them in `folder`.
    ///
    /// - Parameters:
    ///   - parts: all of the job.
    ///   - assembly: knows them.
    /// - Throws: a sentence; nothing is published then. `JobCancelled` when the assembly was stopped.
    func make(
        _ parts: [RenderedPart], by assembly: AssemblyPhase, into folder: OutputFolder, threads: Int
    ) throws -> Made {
        let made = try assembly.finish(in: folder, threads: threads)
        let byName = Dictionary(uniqueKeysWithValues: made.map { ($0.index.name, $0) })
        let order = job.plan.fields == nil ? job.plan.outputs.map(\.name) : job.plan.tableNames
        let products = order.compactMap { byName[$0] }
        let sideFiles = SideFiles(
            job: job, products: products, parts: parts, makers: makers, overlay: overlay, goOn: assembly.goOn)
        let files = try sideFiles.write(into: folder)
        try assembly.goOn()
        let renamed = try folder.publish(removing: job.outputNames)
        return Made(products: products, sideFiles: files, renamed: renamed)
    }
}
