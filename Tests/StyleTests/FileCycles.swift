/// Files of one module that need each other: each names a type or a function that only the next one declares,
/// and the last one something of the first.
///
/// Comments and texts do not count, nor do names that several files declare.
struct FileCircles {
    /// For each file those that it needs.
    private let needs: [String: [String]]

    /// - Parameter files: by path, `Sources/GROUP/MODULE/….swift`.
    init(_ files: [String: SourceText]) {
        var owners: [String: Set<String>] = [:]
        for (path, source) in files {
            for type in source.types() {
                owners["\(Self.module(path)) \(type.name)", default: []].insert(path)
            }
        }
        needs = files.reduce(into: [:]) { needs, file in
            let module = Self.module(file.key)
            let others = Self.words(file.value).compactMap { word -> String? in
                guard let known = owners["\(module) \(word)"], known.count == 1 else { return nil }
                return known.first == file.key ? nil : known.first
            }
            needs[file.key] = Set(others).sorted()
        }
    }

    /// The circles of more than `limit` files, by their first file.
    func larger(than limit: Int) -> [[String]] {
        var search = Search(needs: needs)
        for path in needs.keys.sorted() where search.number[path] == nil { search.visit(path) }
        return search.circles.filter { $0.count > limit }.map { $0.sorted() }.sorted { $0[0] < $1[0] }
    }

    private static func module(_ path: String) -> Substring {
        let folders = path.split(separator: "/").dropFirst().dropLast()
        // The program is in no group.
        return (folders.first == "arbutus" ? folders.first : folders.dropFirst().first) ?? ""
    }

    /// Every word of the code that may be a type's name.
    private static func words(_ source: SourceText) -> Set<Substring> {
        var words: Set<Substring> = []
        for line in source.code {
            for word in line.split(whereSeparator: { !($0.isLetter || $0.isNumber || $0 == "_") })
            where word.first?.isUppercase == true { words.insert(word) }
        }
        return words
    }

    /// Tarjan's search for strongly connected components (SIAM Journal on Computing 1, 1972).
    private struct Search {
        let needs: [String: [String]]
        var number: [String: Int] = [:]
        var circles: [[String]] = []
        private var lowest: [String: Int] = [:]
        private var stack: [String] = []

        init(needs: [String: [String]]) { self.needs = needs }

        mutating func visit(_ path: String) {
            let own = number.count
            (number[path], lowest[path]) = (own, own)
            stack.append(path)
            for next in needs[path] ?? [] {
                if number[next] == nil { visit(next) }
                // What has left the stack belongs to a circle that is known already.
                if stack.contains(next) { lowest[path] = min(lowest[path] ?? own, lowest[next] ?? own) }
            }
            guard lowest[path] == own, let start = stack.firstIndex(of: path) else { return }
            circles.append(Array(stack[start...]))
            stack.removeSubrange(start...)
        }
    }
}
