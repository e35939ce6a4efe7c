import ArgumentParser
import Basics
import Blobs
import Engine
import Formats
import Foundation
import HTTP
import Plans
import Platform
import Requests

/// The options for a job on this machine: threads, memory, retries, input verification and the cache folder.
struct MachineOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp("Number of worker threads (default: all cores).", valueName: "n"))
    var threads: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Memory limit: 2GB, 512MB or 60% (default: the smaller of 2GB and 60%).", valueName: "size")
    )
    var memory: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Seconds to keep retrying a server that stops responding (default: 300).", valueName: "n"))
    var retrySeconds: String?

    @Flag(
        help: ArgumentHelp(
            "Verify the files of SAFE products against their manifests first.",
            discussion: """
                Compares size and checksum (MD5 or SHA3-256) of every band file that the job uses with the \
                product's manifest.safe. Without this option, Arbutus detects truncated files, and damage in \
                GeoTIFFs with Deflate and one band per block. Damaged JPEG 2000 files and other GeoTIFFs may \
                decode to wrong pixels without an error; only this option detects them. Files without a \
                manifest cannot be verified.
                """))
    var verifyInputs = false

    @OptionGroup var storeOptions: StoreOptions

    /// Implements `--verify-inputs`, and reports on stderr which files are intact and which have no checksum.
    ///
    /// - Throws: an error that names the first damaged file.
    func verify(_ plan: MosaicPlan, from sources: any SourceOpener) throws {
        guard verifyInputs else { return }
        for line in try InputCheck.run(plan, from: sources, threads: threadCount()).lines {
            Terminal.say("arbutus: " + Terminal.userMessage(line))
        }
    }

    /// Returns the plan with its area statistics, for which it may have to read all scenes.
    func measuringArea(of plan: MosaicPlan, _ request: MosaicRequest, from sources: any SourceOpener) throws
        -> MosaicPlan
    {
        guard !plan.pendingStages.isEmpty else { return plan }
        Terminal.say("arbutus: measuring the area statistics, which takes about as long as the job")
        let job = RenderPlan(
            request: request, plan: plan, fingerprint: try EngineFingerprint().text, sources: sources)
        return try JobRunner(job: job, store: BlobStore(folder: storeOptions.folder()), limits: limits())
            .measured().plan
    }

    /// Applies `--retry-seconds`, or checks its environment variable.
    func configureRetries() throws {
        guard let text = retrySeconds ?? ProcessInfo.processInfo.environment[RetryPolicy.variable] else {
            return
        }
        guard let seconds = RetryPolicy.parse(text) else {
            let origin = retrySeconds == nil ? RetryPolicy.variable : "--retry-seconds"
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for \(origin): use \(RetryPolicy.validSeconds)")
        }
        if retrySeconds != nil { RetryPolicy.configure(seconds: seconds) }
    }

    func limits() throws -> MachineLimits {
        MachineLimits(threads: try threadCount(), memory: try memoryBytes())
    }

    /// Returns the number of worker threads, at least 1.
    func threadCount(cores: Int = MachineSize.cores) throws -> Int {
        guard let threads else { return cores }
        guard let count = Int(threads), (1...1024).contains(count) else {
            throw RequestError(
                "invalid thread count \(RequestError.quoted(threads)): use an integer from 1 to 1024")
        }
        return count
    }

    /// Returns the memory limit in bytes.
    func memoryBytes(of installed: Int = MemorySize.installed()) throws -> Int {
        guard installed >= MemorySize.minimumBytes else {
            throw RequestError(
                "the memory limit of this process leaves only \(Quantity.bytes(installed)) for data, which "
                    + "is too little; raise ulimit -v or the limit of the control group"
            )
        }
        guard let memory else { return min(2_000_000_000, MemorySize.share(60, of: installed)) }
        let bytes = try MemorySize.bytes(memory, of: installed)
        guard bytes >= MemorySize.minimumBytes else {
            throw RequestError("--memory \(memory) is too small; give at least 192MB")
        }
        guard bytes <= installed else {
            throw RequestError(
                "--memory \(memory) is more than this machine has (\(Quantity.bytes(installed))); use a "
                    + "smaller limit"
            )
        }
        return bytes
    }
}

/// The option that selects the folder in which task results are cached for later runs.
struct StoreOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Cache folder for finished tasks (default: $XDG_CACHE_HOME/arbutus, or ~/.cache/arbutus).",
            valueName: "dir"),
        completion: .directory)
    var store: String?

    /// The store's folder. A relative `XDG_CACHE_HOME` is ignored (XDG Base Directory Specification).
    func folder(environment: [String: String] = ProcessInfo.processInfo.environment) throws -> String {
        if let store {
            guard !store.isEmpty else { throw RequestError("--store is empty; give a folder") }
            return store
        }
        if let cache = environment["XDG_CACHE_HOME"], cache.hasPrefix("/") { return cache + "/arbutus" }
        if let home = environment["HOME"], home.hasPrefix("/") { return home + "/.cache/arbutus" }
        return FileManager.default.homeDirectoryForCurrentUser.path + "/.cache/arbutus"
    }
}

/// Parses memory sizes, and finds how much memory this process may use.
enum MemorySize {
    /// The smallest limit that fits the program itself and one task.
    static let minimumBytes = 192_000_000

    private static let units: [String: Double] = [
        "": 1, "B": 1, "K": 1e3, "KB": 1e3, "M": 1e6, "MB": 1e6, "G": 1e9, "GB": 1e9, "T": 1e12, "TB": 1e12,
        "KIB": 1024, "MIB": 1_048_576, "GIB": 1_073_741_824, "TIB": 1_099_511_627_776,
    ]

    /// Parses `2GB`, `1.5 GiB`, `512MB`, `60%` or a plain number of bytes.
    static func bytes(_ text: String, of installed: Int) throws -> Int {
        let upper = text.filter { $0 != " " }.uppercased()
        let digits = upper.prefix { $0.isASCII && ($0.isNumber || $0 == ".") }
        let unit = String(upper.dropFirst(digits.count))
        let wrong = RequestError(
            "invalid memory limit \(RequestError.quoted(text)): use --memory with a value such "
                + "as 2GB, 512MB or 60%")
        guard let number = Double(digits), number.isFinite else { throw wrong }
        if unit == "%" {
            guard number <= 100 else { throw wrong }
            return share(number, of: installed)
        }
        guard let factor = units[unit], number * factor < 1e18 else { throw wrong }
        return Int(number * factor)
    }

    static func share(_ percent: Double, of installed: Int) -> Int { Int(Double(installed) * percent / 100) }

    /// The address space that the program, its libraries and its thread stacks occupy.
    private static let programBytes = 500_000_000

    /// Bytes of address space that `ulimit -v` leaves beside the program.
    private static func addressSpace() -> Int {
        var limit = rlimit()
        guard getrlimit(__rlimit_resource_t(RLIMIT_AS.rawValue), &limit) == 0 else { return .max }
        return max(0, Int(clamping: limit.rlim_cur) - programBytes)
    }

    /// Returns the smallest of the machine's memory, the cgroup limit and the available address space.
    static func installed() -> Int { min(MachineSize.memory, addressSpace()) }
}
