import Foundation

/// Locates the Python environment that `scripts/setup` creates for tests, or that `ARBUTUS_TEST_PYTHON`
/// names.
public enum PythonEnvironment {
    /// Returns the path of the interpreter if all of these packages are installed.
    ///
    /// This does not start Python, because every test process evaluates the conditions of all tests.
    public static func python(with packages: String...) -> String? {
        if let configured = ProcessInfo.processInfo.environment["ARBUTUS_TEST_PYTHON"] { return configured }
        let folder =
            URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().path + "/.build-python"
        let installed = (try? String(contentsOfFile: folder + "/installed", encoding: .utf8)) ?? ""
        let names = installed.split(separator: " ").map { $0.prefix { !"=[".contains($0) } }
        return packages.allSatisfy { names.contains($0[...]) } ? folder + "/bin/python" : nil
    }
}
