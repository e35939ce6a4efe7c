public import Basics
import Blobs
import Plans
import Requests
import Writers

// Builds a job's final report from its task results and output files.

extension JobSummary {
    /// The warnings that follow from the pixels or from the sheets, and so cannot be given while planning.
    public var resultWarnings: [JobWarning] {
        ((emptyOutputs ?? []) + (sheetWarnings ?? [])).map { JobWarning(.scene, $0) }
    }

    /// Summarises a local or cluster run. For a mosaic split into sheets, it totals the sheets' reports.
    init(
        of job: RenderPlan, _ run: RunFacts, tasks jobTasks: [TaskFacts], outputs: [WrittenOutput],
        files: [WrittenFile]
    ) {
        let plan = job.plan
        let sheets = run.sheets
        let tasks = sheets.isEmpty ? jobTasks : []
        let outputs = sheets.isEmpty ? outputs : Self.joining(sheets, like: outputs)
        let rendered = tasks.filter { $0.counters.runTag == run.tag || !$0.failures.isEmpty }
        func total(_ initial: Int, _ count: (JobSummary) -> Int) -> Int {
            sheets.reduce(initial) { $0 + count($1) }
        }
        var known: Set<String> = []
        let failures = (jobTasks.flatMap(\.failures) + sheets.flatMap(\.failures)).filter {
            known.insert($0).inserted
        }
        let empty = WrittenOutput.emptyOutputs(outputs, of: plan) + WrittenOutput.overflows(outputs)
        let nodata = total(tasks.reduce(0) { $0 + $1.counters.assumedNodata }) { $0.assumedNodata ?? 0 }
        let usage = JobUsage(of: plan, run, tasks: jobTasks)
        let size = job.request.sheet?.window ?? plan.grid.window
        self.init(
            fields: plan.fieldCount, fieldNaming: plan.fieldNaming, fieldNotes: plan.fieldNotes,
            state: failures.isEmpty ? .done : .partial, output: "", files: files.map(\.name),
            columns: size.width, rows: size.height,
            crs: plan.distinctCRSs.map(\.name).joined(separator: ", "),
            products: outputs.map(Output.init), seconds: (.now - run.started).inSeconds,
            renderSeconds: (run.rendered - run.started).inSeconds,
            bytesRead: total(rendered.reduce(0) { $0 + $1.counters.bytesRead }, \.bytesRead),
            bytesWritten: total(files.reduce(0) { $0 + $1.bytes }, \.bytesWritten),
            tasks: total(tasks.count, \.tasks),
            tasksReused: total(tasks.count - rendered.count, \.tasksReused),
            tasksFailed: total(tasks.count { !$0.failures.isEmpty }, \.tasksFailed),
            blocksDecoded: run.blocksDecoded, failures: failures,
            warnings: plan.warningsByScene + empty + outputs.compactMap(\.emptyWarning),
            readAs: plan.recognitionCounts, unused: plan.unused,
            assumedNodata: nodata > 0 ? nodata : nil, emptyOutputs: empty.isEmpty ? nil : empty, usage: usage,
            bottleneck: Bottleneck(
                usage, slots: run.slots,
                files: plan.makesTables ? .table : sheets.isEmpty && plan.outputs.count == 1 ? .one : .many,
                preparations: (job.request.resultInputs.isEmpty ? [] : ["waiting for the input jobs"])
                    + (plan.rules.areaValues == nil ? [] : ["measuring the area"]))
        )
        let ofSheets = Self.shortened(sheets.flatMap { $0.sheetWarnings ?? [] })
        sheetWarnings = job.request.sheet?.searched == nil ? ofSheets : Self.shortened(plan.warnings)
        warnings += ofSheets ?? []
    }

    /// Returns the first few distinct warnings of sheets and a count of the others, or nil without any.
    private static func shortened(_ warnings: [String]) -> [String]? {
        var known: Set<String> = []
        let all = warnings.map(\.withoutSecrets).filter { known.insert($0).inserted }
        let limit = 10
        guard all.count > limit else { return all.isEmpty ? nil : all }
        return all.prefix(limit) + [
            "\(all.count - limit) more warnings are in the provenance.json of the sheets"
        ]
    }

    /// Replaces the counts and statistics of an overview's outputs by the totals of its sheets.
    private static func joining(_ sheets: [JobSummary], like overview: [WrittenOutput]) -> [WrittenOutput] {
        let parts = Dictionary(grouping: sheets.flatMap(\.products), by: \.name)
        return overview.map { output in
            var whole = output
            whole.counts = ReasonCounts()
            whole.statistics = .none
            whole.outOfRange = 0
            for part in parts[output.layer.name, default: []] {
                whole.counts += part.counts
                whole.outOfRange += part.outOfRange ?? 0
                guard let low = part.minimum, let high = part.maximum, let mean = part.mean,
                    let spread = part.standardDeviation
                else { continue }
                var sums = PixelStatistics.none
                sums.count = part.counts[.valid]
                sums.minimum = Float(low)
                sums.maximum = Float(high)
                (sums.sum, sums.deviations) = (
                    mean * Double(sums.count), spread * spread * Double(sums.count)
                )
                whole.statistics += sums
            }
            return whole
        }
    }
}
