import Basics
import Blobs
import Foundation
import Plans
import Requests
import Writers

/// Writes a job's sidecar files: the world file and CRS of each PNG, the QGIS style of each COG, the
/// column types of each table, the STAC item and `provenance.json`.
struct SidecarWriter {
    let job: RenderPlan
    /// The rasters that the job has written.
    let outputs: [WrittenOutput]
    let mosaics: [MosaicTasks]
    /// The overlays and provenance rasters, which are written already.
    let images: [WrittenFile]
    let run: RunFacts

    /// The tasks of one mosaic.
    struct MosaicTasks {
        let job: RenderPlan
        /// The numbers that the tasks have in the whole job.
        let numbers: [Int]
        let facts: [TaskFacts]
    }

    /// Writes the sidecar files into `folder` under their temporary names.
    func write(into folder: OutputFolder) throws -> [WrittenFile] {
        let grid = job.plan.grid
        var files: [WrittenFile] = []
        var written: [String: WrittenFile] = [:]
        // The periods of a series have equal sidecars, which a node stores only once. Users' folders get
        // separate files, which they can edit one by one.
        func add(_ name: String, _ text: String) throws {
            let file =
                try written[text].flatMap { try folder.addName(name, to: $0) }
                ?? folder.write(name, Array(text.utf8))
            if run.makers != nil { written[text] = file }
            files.append(file)
        }
        for output in outputs where output.cog != nil {
            let layer = output.layer
            try add("\(layer.name).qml", QgisStyle.xml(of: layer))
            guard output.png != nil else { continue }
            try add("\(layer.name).pgw", WorldFile.lines(for: grid))
            try add("\(layer.name).png.aux.xml", WorldFile.auxiliaryXML(for: grid.crs, of: layer))
        }
        let columnTypes = job.plan.columnTypes
        for output in outputs where output.table != nil { try add("\(output.layer.name).csvt", columnTypes) }
        files += images
        let assetImages = images.filter { $0.name.hasSuffix(".png") || $0.name.hasSuffix(".tif") }
        let names = Set(assetImages.map(\.name))
        let sidecars = files.filter { !names.contains($0.name) }
        let item = StacItemWriter(job: job, outputs: outputs, extra: assetImages, sideFiles: sidecars)
        files.append(try folder.write("mosaic.json", item.json()))
        files.append(try folder.write("provenance.json", provenance()))
        return files
    }

    /// One task of `provenance.json`; what is not known is left out.
    private struct TaskRecord: Encodable {
        var task: Int
        /// The task's period, if the job makes a time series.
        var period: String?
        var window: PixelWindow
        var indices: [String]
        var key: String
        var digest: String
        var node: String?
        var seconds: Double?
        var bytesRead: Int?
        var cpuSeconds: Double?
        var waitSeconds: Double?
        var reused: Bool?
        var scenes: [String]
        var failures: [String]
    }

    private struct Provenance: Encodable {
        var version: String
        var request: MosaicRequest
        /// Planning warnings about the scenes, such as which ones were omitted.
        var warnings: [String]
        var taskEdge: Int
        var tasks: [TaskRecord]
        /// Notes on how the fields were read and measured.
        var fieldNotes: [String]?
    }

    private func provenance() throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        let host = ProcessInfo.processInfo.hostName
        let tasks = mosaics.flatMap { part in
            zip(part.job.plan.tasks, part.facts).map { task, result in
                let number = part.numbers[task.number]
                var record = TaskRecord(
                    task: number, period: part.job.plan.period?.name, window: task.window,
                    indices: part.job.plan.variables.map(\.name),
                    key: part.job.keys[task.number].description, digest: result.digest,
                    scenes: task.scenes.map { part.job.plan.scenes[$0] }.filter { !$0.isPlaceholder }.map(
                        \.id),
                    failures: result.failures.map(\.withoutSecrets))
                if case let counters = result.counters, run.hasRendered(counters) {
                    record.cpuSeconds = Double(counters.cpuMilliseconds) / 1000
                    record.waitSeconds = Double(counters.waitMilliseconds) / 1000
                    record.bytesRead = counters.bytesRead
                }
                if let makers = run.makers {
                    (record.node, record.seconds) = (makers[number]?.node, makers[number]?.seconds)
                } else {
                    let isReused = result.counters.runTag != run.tag
                    record.node = host
                    record.seconds = result.seconds ?? 0
                    record.bytesRead = isReused ? 0 : result.counters.bytesRead
                    record.reused = isReused
                }
                return record
            }
        }
        let request = job.request.withoutFieldText.withoutSecrets
        let warnings = job.plan.warningsByScene
        let record = Provenance(
            version: ArbutusVersion.string, request: request, warnings: warnings.map(\.withoutSecrets),
            taskEdge: job.plan.taskEdge, tasks: tasks,
            fieldNotes: job.plan.fieldNotes.map { [job.plan.fieldNaming].compactMap(\.self) + $0 })
        return Array(try encoder.encode(record)) + [0x0A]
    }
}
