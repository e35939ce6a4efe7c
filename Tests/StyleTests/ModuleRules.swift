/// The rules for whole modules: pure modules stay pure, and the imports of targets match the dependencies
/// that they declare.
struct ModuleRules {
    /// The libraries that pure modules may import. `Synchronization` guards caches of computed values.
    private static let pureLibraries: Set = ["CExpat", "CISAL", "CKernels", "Foundation", "Synchronization"]

    /// The names through which these libraries reach files, servers, clocks, threads and the environment.
    private static let impureNames: Set<Substring> = [
        "Bundle", "FileHandle", "FileManager", "O_RDONLY", "O_RDWR", "O_WRONLY", "URL", "contentsOfFile",
        "fopen", "ContinuousClock", "Date", "SuspendingClock", "Timer", "clock_gettime", "nanosleep",
        "usleep", "DispatchQueue", "DispatchTime", "Process", "Thread", "async", "pthread_create",
        "CommandLine", "ProcessInfo", "getenv",
    ]

    private static let toolchainModules: Set = [
        "CDispatch", "Dispatch", "Foundation", "FoundationEssentials", "FoundationNetworking", "Glibc",
        "Synchronization", "Testing",
    ]

    private let files: [String: String]

    /// - Parameter files: the texts of the Swift files, keyed by their paths in the repository.
    init(_ files: [String: String]) { self.files = files }

    /// Returns the modules that `Sources/README.md` marks with "(pure)", in their row or in its heading.
    static func pureModules(in overview: String) -> Set<String> {
        var modules: Set<String> = []
        var isPureSection = false
        for line in overview.split(separator: "\n") {
            if line.hasPrefix("#") { isPureSection = line.contains("(pure)") }
            if let row = line.prefixMatch(of: /\| `(\w+)`/), isPureSection || line.contains("(pure)") {
                modules.insert(String(row.1))
            }
        }
        return modules
    }

    /// Finds the imports and names that the pure modules must not use.
    func impurities(in pure: Set<String>) -> [String] {
        var found: [String] = []
        for (path, text) in files where pure.contains(Self.module(path)) {
            for module in Self.imports(text).subtracting(pure).subtracting(Self.pureLibraries) {
                found.append("\(path) imports \(module)")
            }
            let words = SourceText(text).code.flatMap {
                $0.split { !($0.isLetter || $0.isNumber || $0 == "_") }
            }
            for name in Self.impureNames.intersection(words) { found.append("\(path) uses \(name)") }
        }
        return found.sorted()
    }

    /// Finds the targets of `Package.swift` that depend on another of its targets without importing it.
    func unusedDependencies(in manifest: String) -> [String] {
        let targets = Self.targets(in: manifest)
        return targets.flatMap { target, names in
            names.intersection(targets.keys).subtracting(imports(of: target)).map {
                "\(target) does not import \($0)"
            }
        }.sorted()
    }

    /// Finds imports that a target depends on neither directly nor indirectly. Whether they compile depends
    /// on the order of the build. SwiftPM's own check would make the next build plan again.
    func undeclaredImports(in manifest: String) -> [String] {
        let targets = Self.targets(in: manifest)
        return targets.keys.flatMap { target in
            // The manifest adds TestSupport to all test targets.
            var reached = Self.toolchainModules.union(target.hasSuffix("Tests") ? ["TestSupport"] : [])
            var open = [target]
            while let name = open.popLast() {
                if reached.insert(name).inserted { open += targets[name] ?? [] }
            }
            if reached.contains("Hummingbird") { reached.insert("HTTPTypes") }
            return imports(of: target).subtracting(reached).map { "\(target) does not declare \($0)" }
        }.sorted()
    }

    /// Returns the other strings in the declaration of each target, which include its dependencies.
    private static func targets(in manifest: String) -> [String: Set<String>] {
        let declarations = manifest.split(separator: "swiftLanguageModes")[0]
            .split(separator: /\.(?:target|testTarget|executableTarget|systemLibrary)\(/).dropFirst()
        // The first string of a declaration is the target's name.
        let strings = declarations.map { $0.matches(of: /"([^"]*)"/).map { String($0.1) } }
        return Dictionary(uniqueKeysWithValues: strings.map { ($0[0], Set($0).subtracting([$0[0]])) })
    }

    private func imports(of target: String) -> Set<String> {
        Set(files.filter { Self.module($0.key) == target }.values.flatMap(Self.imports))
    }

    private static func module(_ path: String) -> String {
        String(path.hasPrefix("Tests/") ? path.split(separator: "/")[1] : FileCycles.module(path))
    }

    private static func imports(_ text: String) -> Set<String> {
        var modules: Set<String> = []
        // Imports are not indented, and comments begin with a slash.
        for line in text.utf8.split(separator: UInt8(ascii: "\n")) where !" /".utf8.contains(line.first ?? 0)
        {
            let words = Substring(line).prefix { $0 != "/" }.split(separator: " ")
            // The last word is `Module`, or `Module.Name` if a single declaration is imported.
            if words.prefix(3).contains("import"), let last = words.last {
                modules.insert(String(last.prefix { $0 != "." }))
            }
        }
        return modules
    }
}
