/// The JSON Schema of a written `MosaicRequest` (draft 2020-12).
public enum RequestSchema {
    /// The schema as JSON text.
    public static var text: String {
        let properties = RequestOption.all.map { "    \"\($0.key)\": \($0.schema)" }
        return """
            {
              "$schema": "https://json-schema.org/draft/2020-12/schema",
              "title": "Arbutus mosaic request",
              "type": "object",
              "additionalProperties": false,
              "properties": {
            \(properties.joined(separator: ",\n"))
              }
            }
            """
    }

    /// Words as the members of a list.
    static func quoted(_ words: [String]) -> String { words.map { "\"\($0)\"" }.joined(separator: ", ") }
}
