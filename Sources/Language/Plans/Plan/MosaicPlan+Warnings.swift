public import Basics
import Requests

/// Collects the warnings that planning produced.
extension MosaicPlan {
    /// All warnings, with identical warnings of several scenes merged.
    public var mergedWarnings: [JobWarning] {
        var all = jobWarnings ?? []
        if case .tables(let tables, _) = result {
            all = tables.fields.warnings.map { JobWarning(.fields, $0) } + all
        }
        var known: [String: Int] = [:]
        for scene in scenes {
            for text in scene.warnings {
                let index = known[text] ?? all.count
                if index == all.count { all.append(JobWarning(.scene, text)) }
                known[text] = index
                all[index].scenes.append(scene.id)
            }
        }
        return all
    }

    /// The warnings as messages.
    public var warnings: [String] { mergedWarnings.map(\.sentence) }

    /// The warnings of the job and of each scene, as the summary and `provenance.json` list them.
    public var warningsByScene: [String] {
        (jobWarnings ?? []).map(\.text)
            + scenes.flatMap { scene in scene.warnings.map { "\(scene.id): \($0)" } }
    }
}
