extension MosaicPlan {
    /// What the scenes' readers noticed: each finding once, with the scenes that it is about. What there is
    /// to say of fields comes first.
    public var warnings: [String] {
        var order: [String] = []
        var subjects: [String: [String]] = [:]
        for scene in scenes {
            for warning in scene.warnings {
                if subjects[warning] == nil { order.append(warning) }
                subjects[warning, default: []].append(scene.id)
            }
        }
        return (fields?.warnings ?? [])
            + order.map { warning in
                let names = subjects[warning, default: []]
                var others = names.dropFirst().prefix(3).joined(separator: ", ")
                if names.count > 4 { others += " and \(names.count - 4) more" }
                return "scene \(names[0])\(others.isEmpty ? "" : " (likewise \(others))"): \(warning)"
            }
    }
}
