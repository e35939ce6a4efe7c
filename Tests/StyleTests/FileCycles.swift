/// Finds dependency cycles among the files of a module. A file depends on another if it uses the name of a
/// type that the other declares.
///
/// Comments and string literals do not count, nor do names that several files declare. The name of a nested
/// type counts only in files that also name its outer type, because elsewhere it means another module's type.
struct FileCycles {
    /// Maps each file to the files that it depends on.
    private let needs: [String: [String]]

    /// - Parameter files: the sources, keyed by paths such as `Sources/GROUP/MODULE/….swift`.
    init(_ files: [String: SourceText]) {
        var declaringFiles: [String: Set<String>] = [:]
        var outerTypes: [String: Set<Substring>] = [:]
        let declaration = /(?:struct|class|enum|actor|protocol|extension) (\w+)/
        for (path, source) in files {
            for type in source.types() {
                let name = "\(Self.module(path)) \(type.name)"
                declaringFiles[name, default: []].insert(path)
                let outermost = source.code[..<type.line].last {
                    $0.first?.isLetter == true || $0.first == "@"
                }
                let outer = outermost?.firstMatch(of: declaration)?
                    .1
                if let outer { outerTypes[name, default: []].insert(outer) }
            }
        }
        needs = files.reduce(into: [:]) { needs, file in
            let module = Self.module(file.key)
            let words = Self.words(file.value)
            let others = words.compactMap { word -> String? in
                guard outerTypes["\(module) \(word)"]?.isDisjoint(with: words) == false else { return nil }
                guard let known = declaringFiles["\(module) \(word)"], known.count == 1 else { return nil }
                return known.first == file.key ? nil : known.first
            }
            needs[file.key] = Set(others).sorted()
        }
    }

    /// Returns the cycles of more than `limit` files, sorted by their first file.
    func larger(than limit: Int) -> [[String]] {
        Self.cycles(in: needs, largerThan: limit)
    }

    /// Returns the groups of folders that depend on each other. A module's top folder counts as one.
    func amongFolders() -> [[String]] {
        func folder(_ path: String) -> String { path.split(separator: "/").dropLast().joined(separator: "/") }
        let folders = Dictionary(needs.map { (folder($0), $1.map(folder)) }, uniquingKeysWith: +)
        return Self.cycles(in: folders, largerThan: 1)
    }

    private static func cycles(in needs: [String: [String]], largerThan limit: Int) -> [[String]] {
        var search = Search(needs: needs)
        for path in needs.keys.sorted() where search.number[path] == nil { search.visit(path) }
        return search.cycles.filter { $0.count > limit }.map { $0.sorted() }.sorted { $0[0] < $1[0] }
    }

    static func module(_ path: String) -> Substring {
        let folders = path.split(separator: "/").dropFirst().dropLast()
        // The `arbutus` module is directly below `Sources`, without a group folder.
        return (folders.first == "arbutus" ? folders.first : folders.dropFirst().first) ?? ""
    }

    /// Every word of the code that may be a type's name.
    private static func words(_ source: SourceText) -> Set<Substring> {
        var words: Set<Substring> = []
        for line in source.code {
            for word in line.utf8.split(whereSeparator: { !isInName($0) })
            where (65...90).contains(word[word.startIndex]) { words.insert(Substring(word)) }
        }
        return words
    }

    /// Whether a byte is a digit, a letter or an underscore. Bytes are split much faster than characters.
    private static func isInName(_ byte: UInt8) -> Bool {
        (48...57).contains(byte) || (97...122).contains(byte | 32) || byte == 95 || byte >= 128
    }

    /// Tarjan's search for strongly connected components (SIAM Journal on Computing 1, 1972).
    private struct Search {
        let needs: [String: [String]]
        var number: [String: Int] = [:]
        var cycles: [[String]] = []
        private var lowest: [String: Int] = [:]
        private var stack: [String] = []

        init(needs: [String: [String]]) { self.needs = needs }

        mutating func visit(_ path: String) {
            let order = number.count
            (number[path], lowest[path]) = (order, order)
            stack.append(path)
            for next in needs[path] ?? [] {
                if number[next] == nil { visit(next) }
                // A file that has left the stack belongs to a component that is already complete.
                if stack.contains(next) { lowest[path] = min(lowest[path] ?? order, lowest[next] ?? order) }
            }
            guard lowest[path] == order, let start = stack.firstIndex(of: path) else { return }
            cycles.append(Array(stack[start...]))
            stack.removeSubrange(start...)
        }
    }
}
