/// Exports map entries as a GeoJSON FeatureCollection, with one feature per line.
enum GeoJSONWriter {
    static func write(_ entries: [Entry]) -> [UInt8] {
        var text: [UInt8] = []
        text.write(#"{"type":"FeatureCollection","features":["#)
        for (index, entry) in entries.enumerated() {
            text.write(index == 0 ? "\n" : ",\n")
            text.write(EntryFeature(entry), isFile: true)
        }
        text.write("\n]}\n")
        return text
    }
}
