/// How much of this machine a job may use.
public struct MachineLimits: Codable, Sendable {
    /// Worker threads, at least 1.
    public var threads: Int
    /// The memory limit in bytes.
    public var memory: Int

    public init(threads: Int, memory: Int) {
        self.threads = threads
        self.memory = memory
    }
}
