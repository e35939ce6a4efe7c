import Mosaic

/// The modules below name what a job or a machine is set by as requests and settings do: `clip`,
/// `offset=-1000`. Who gave options reads them as options: --clip, --offset -1000.
enum OptionWords {
    /// Fields whose option has another name.
    private static let others = [
        "scenes": "--scene", "indices": "--index", "expressions": "--expression", "layers": "--layer",
    ]
    /// What is no field of a request.
    private static let machine: Set = ["out", "store", "memory", "threads", "stac"]

    /// A sentence with options in the place of the fields that it names.
    static func worded(_ sentence: String) -> String {
        sentence.replacing(/`([a-z_]+)(?:=([^`]*))?`/) { match in
            option(String(match.1), match.2.map { String($0) }) ?? String(match.0)
        }
    }

    /// nil for what is no field: some sentences quote other words so.
    private static func option(_ field: String, _ value: String?) -> String? {
        guard MosaicRequest.CodingKeys(rawValue: field) != nil || machine.contains(field) else { return nil }
        let option = others[field] ?? "--" + field.replacing("_", with: "-")
        switch value {
        case nil, "true": return option
        case "false": return "--no-" + option.dropFirst(2)
        case let value?: return "\(option) \(value)"
        }
    }
}
