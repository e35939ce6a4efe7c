import Foundation

/// The Python that `scripts/setup` makes for the tests, or the one that `ARBUTUS_TEST_PYTHON` names.
public enum PythonEnvironment {
    /// Its program, if it has all of these packages.
    ///
    /// Each process of the tests evaluates the conditions of all tests, so this starts no Python.
    public static func python(with packages: String...) -> String? {
        if let own = ProcessInfo.processInfo.environment["ARBUTUS_TEST_PYTHON"] { return own }
        let folder =
            URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().path + "/.build-python"
        let installed = (try? String(contentsOfFile: folder + "/installed", encoding: .utf8)) ?? ""
        let names = installed.split(separator: " ").map { $0.prefix { !"=[".contains($0) } }
        return packages.allSatisfy { names.contains($0[...]) } ? folder + "/bin/python" : nil
    }
}
