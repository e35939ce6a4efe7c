import Basics
import Foundation
import Platform

/// Says how this process starts Python for users' functions: as the user in `run`, or in a sandbox on a node.
public struct PythonSetup: Codable, Sendable {
    let python: String
    let sandbox: Sandbox?
    /// The folder in which the functions' files are kept while they run.
    let folder: String
    /// The environment that the interpreter had when it was chosen.
    public private(set) var environment: PythonEnvironment?

    /// Chooses an interpreter that runs functions with the rights of the user.
    ///
    /// - Parameter python: a path, or a name on the `PATH`.
    /// - Throws: `RequestError` if there is no such program.
    public init(unconfined python: String, folder: String) throws {
        guard let path = Self.find(python) else {
            throw RequestError(
                "cannot find \(python) for the function; name an interpreter with `python=PATH`")
        }
        self.python = path
        sandbox = nil
        self.folder = folder
    }

    /// Chooses an interpreter for a node, and tests that it works in the sandbox.
    ///
    /// - Parameter hidden: the paths that functions must not see, even inside the interpreter's folders.
    /// - Throws: `FunctionFailure` if the sandbox or the interpreter does not work.
    public init(sandboxed python: String, hiding hidden: [String], folder: String) throws {
        guard let path = Self.find(python) else { throw FunctionFailure("\(python) is not a program") }
        // The folder holds the code of other jobs.
        let sandbox = try Sandbox(for: path, hiding: hidden + [folder])
        self.python = sandbox.python
        self.sandbox = sandbox
        self.folder = folder
        do { try readEnvironment() } catch let failure as FunctionFailure {
            throw SandboxObstacle(of: "\(failure)").map { FunctionFailure("\(failure). \($0.advice)") }
                ?? failure
        }
    }

    /// Starts the interpreter once to learn its environment.
    ///
    /// - Throws: `FunctionFailure` if it does not start, or lacks the packages that every function needs.
    public mutating func readEnvironment() throws {
        let found = try FunctionProcess(self, files: FunctionFiles(nil, in: folder)) { _ in }.environment
        for name in ["numpy", "xarray"] where !found.modules.contains(name) {
            throw FunctionFailure("\(python) lacks \(name); install it with: \(python) -m pip install xarray")
        }
        environment = found
    }

    /// Returns the absolute path of a program. Links stay, because one selects a virtual environment.
    static func find(_ name: String) -> String? {
        let folders = (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin").split(separator: ":")
        let paths: [String] = name.contains("/") ? [name] : folders.map { "\($0)/\(name)" }
        return paths.first { access($0, X_OK) == 0 }.map { URL(filePath: $0).path }
    }

    /// The variables of the process. Numeric libraries get one thread, because each slot has a process.
    var variables: [String: String] {
        var variables =
            sandbox == nil
            ? ProgramFiles.userVariables
            : [
                "HOME": "/tmp", "USER": "nobody", "PATH": "/usr/bin:/bin", "LANG": "C.UTF-8",
                "PYTHONNOUSERSITE": "1",
            ]
        for name in ["OMP", "OPENBLAS", "MKL", "BLIS", "NUMEXPR", "NUMBA", "GDAL"] {
            variables["\(name)_NUM_THREADS"] = "1"
        }
        // A fixed seed gives sets of strings the same order in every process.
        return variables.merging([
            "PYTHONHASHSEED": "0", "PYTHONUNBUFFERED": "1", "JOBLIB_MULTIPROCESSING": "0",
        ]) { $1 }
    }
}
