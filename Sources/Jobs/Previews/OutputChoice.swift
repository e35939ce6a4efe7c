import Basics
import Plans
import Requests

/// The output and the period that a view shows, among those of its job.
package struct OutputChoice: Sendable {
    /// The names of all outputs, without their periods.
    package let outputs: [String]
    package let output: String
    /// The periods of the output in chronological order. There are none unless it is a series.
    package let periods: [String]
    package let period: String?
    /// The position of the output in the plan's layers.
    let layer: Int

    /// - Throws: `RequestError` for an unknown output or period.
    init(_ view: PreviewView, of plan: MosaicPlan, in window: PixelWindow) throws {
        func check(_ name: String?, _ kind: String, among names: [String]) throws {
            guard let name, !names.contains(name) else { return }
            let known = names.count > 12 ? names.prefix(6) + ["…"] + names.suffix(5) : names[...]
            throw RequestError(
                "the job has no \(kind) \(RequestError.quoted(name)); "
                    + (names.isEmpty ? "leave it out" : "use one of \(known.joined(separator: ", "))"))
        }
        outputs = plan.variables.map(\.name)
        try check(view.output, "output", among: outputs)
        let output = view.output ?? outputs[0]
        let layers = plan.layers.indices.filter {
            plan.layers[$0].result?.variable ?? plan.layers[$0].name == output
        }
        periods =
            plan.isSeries ? plan.periods.map(\.name) : layers.compactMap { plan.layers[$0].result?.period }
        try check(view.period, "period", among: periods)
        let lastInView = plan.periods.indices.last { mosaic in
            plan.tasks(ofMosaic: mosaic).contains { !plan.tasks[$0].window.intersection(window).isEmpty }
        }
        let period = view.period ?? lastInView.map { plan.periods[$0].name } ?? periods.last
        self.output = output
        self.period = period
        layer = layers.first { plan.layers[$0].result?.period == period } ?? layers[0]
    }
}
