/// Suggests corrections for a misspelt name.
public enum NameSuggestions {
    /// Up to three of the known names that are like `name`, the nearest first.
    public static func of(_ name: String, among known: [String]) -> [String] {
        let name = name.lowercased()
        let candidates = known.map { other -> (name: String, distance: Int) in
            let lower = other.lowercased()
            let isPart = name.count > 2 && (lower.contains(name) || name.contains(lower))
            return (other, isPart ? 1 : distance(lower, name))
        }
        let maxDistance = max(2, name.count / 3)
        return candidates.filter { $0.distance <= maxDistance }
            .sorted { ($0.distance, $0.name) < ($1.distance, $1.name) }.prefix(3).map(\.name)
    }

    /// Returns the beginning of a remedy: `use`, or `did you mean ndvi? Use` if a known name is near.
    public static func use(insteadOf name: String, among known: [String]) -> String {
        of(name, among: known).first.map { "did you mean \($0)? Use" } ?? "use"
    }

    /// Counts the insertions, deletions, substitutions and transpositions that turn `a` into `b` (optimal
    /// string alignment distance).
    public static func distance(_ a: String, _ b: String) -> Int {
        let (a, b) = (Array(a), Array(b))
        var rows = [Array(0...b.count)]
        for i in a.indices {
            var row = [i + 1]
            for j in b.indices {
                var least = min(rows[i][j] + (a[i] == b[j] ? 0 : 1), rows[i][j + 1] + 1, row[j] + 1)
                if i > 0, j > 0, a[i] == b[j - 1], a[i - 1] == b[j] {
                    least = min(least, rows[i - 1][j - 1] + 1)
                }
                row.append(least)
            }
            rows.append(row)
        }
        return rows[a.count][b.count]
    }
}
