extension MosaicPlan {
    /// What planning noticed of the fields, of the job and of its scenes, each finding once.
    public var findings: [JobWarning] {
        var all = (fields?.warnings ?? []).map { JobWarning(.fields, $0) } + (jobWarnings ?? [])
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

    /// The same as sentences.
    public var warnings: [String] { findings.map(\.sentence) }

    /// The warnings of the job and of each scene, as the summary and `provenance.json` list them.
    public var warningsByScene: [String] {
        (jobWarnings ?? []).map(\.text)
            + scenes.flatMap { scene in scene.warnings.map { "\(scene.id): \($0)" } }
    }
}
