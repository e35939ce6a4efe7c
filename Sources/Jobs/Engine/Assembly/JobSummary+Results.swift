import Blobs
public import Mosaic
import Raster

extension JobSummary {
    /// The warnings that follow from the pixels, and so cannot be given while planning.
    public var resultWarnings: [JobWarning] { (emptyOutputs ?? []).map { JobWarning(.scene, $0) } }

    /// Summarises a run, on one machine or on a cluster. A mosaic in sheets is summarised as a whole.
    init(
        of job: RenderPlan, _ run: RunFacts, tasks own: [TaskFacts], products: [IndexProduct],
        files: [WrittenFile]
    ) {
        let (plan, sheets) = (job.plan, run.sheets)
        let tasks = sheets.isEmpty ? own : []
        let products = sheets.isEmpty ? products : Self.joining(sheets, like: products)
        let rendered = tasks.filter { $0.counters.runTag == run.tag || !$0.failures.isEmpty }
        func total(_ own: Int, _ count: (JobSummary) -> Int) -> Int { sheets.reduce(own) { $0 + count($1) } }
        var known: Set<String> = []
        let failures = (own.flatMap(\.failures) + sheets.flatMap(\.failures)).filter {
            known.insert($0).inserted
        }
        let empty = IndexProduct.emptyOutputs(products, of: plan)
        let nodata = total(tasks.reduce(0) { $0 + $1.counters.assumedNodata }) { $0.assumedNodata ?? 0 }
        let usage = JobUsage(of: plan, run, tasks: own)
        let size = job.request.sheet?.window ?? plan.grid.window
        self.init(
            fields: plan.fields?.count, fieldNaming: plan.fieldNaming, fieldNotes: plan.fieldNotes,
            state: failures.isEmpty ? .done : .partial, output: "", files: files.map(\.name),
            columns: size.width, rows: size.height, crs: plan.systems.map(\.name).joined(separator: ", "),
            products: products.map(Product.init), seconds: (.now - run.started).inSeconds,
            renderSeconds: (run.rendered - run.started).inSeconds,
            bytesRead: total(rendered.reduce(0) { $0 + $1.counters.bytesRead }, \.bytesRead),
            bytesWritten: total(files.reduce(0) { $0 + $1.bytes }, \.bytesWritten),
            tasks: total(tasks.count, \.tasks),
            tasksReused: total(tasks.count - rendered.count, \.tasksReused),
            tasksFailed: total(tasks.count { !$0.failures.isEmpty }, \.tasksFailed),
            blocksDecoded: run.blocksDecoded, failures: failures,
            warnings: plan.warningsByScene + empty + products.compactMap(\.emptiness), readAs: plan.readings,
            assumedNodata: nodata > 0 ? nodata : nil, emptyOutputs: empty.isEmpty ? nil : empty, usage: usage,
            bottleneck: Bottleneck(
                usage, slots: run.slots,
                files: plan.fields != nil ? .table : sheets.isEmpty && plan.outputs.count == 1 ? .one : .many)
        )
    }

    /// Replaces the counts and statistics of an overview's products by the totals of its sheets.
    private static func joining(_ sheets: [JobSummary], like overview: [IndexProduct]) -> [IndexProduct] {
        let parts = Dictionary(grouping: sheets.flatMap(\.products), by: \.name)
        return overview.map { product in
            var whole = product
            (whole.counts, whole.statistics) = (ReasonCounts(), .none)
            for part in parts[product.index.name, default: []] {
                whole.counts += part.counts
                guard let low = part.minimum, let high = part.maximum, let mean = part.mean,
                    let spread = part.standardDeviation
                else { continue }
                var own = PixelStatistics.none
                (own.count, own.minimum, own.maximum) = (part.counts[.valid], Float(low), Float(high))
                (own.sum, own.deviations) = (mean * Double(own.count), spread * spread * Double(own.count))
                whole.statistics += own
            }
            return whole
        }
    }
}
