/// Generates the JSON Schema (draft 2020-12) of a `MosaicRequest` from its options.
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

    /// Formats strings as the elements of a JSON array.
    static func quoted(_ words: [String]) -> String { words.map { "\"\($0)\"" }.joined(separator: ", ") }
}
