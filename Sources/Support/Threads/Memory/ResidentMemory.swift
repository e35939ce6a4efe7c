import Glibc

/// Measures the physical memory of processes.
public enum ResidentMemory {
    /// Returns the resident bytes of this process.
    public static func bytes() -> Int { bytes(ofProcess: "self").all }

    /// Returns the resident bytes of a process, and those that are not shared code; zeros if it is gone
    /// (proc(5), statm).
    public static func bytes(ofProcess id: String) -> (all: Int, unshared: Int) {
        let file = open("/proc/\(id)/statm", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return (0, 0) }
        defer { close(file) }
        let text = String(unsafeUninitializedCapacity: 128) { max(0, read(file, $0.baseAddress, 128)) }
        let sizes = text.split(separator: " ", maxSplits: 3).prefix(3).map {
            (Int($0) ?? 0) * sysconf(Int32(_SC_PAGESIZE))
        }
        return sizes.count == 3 ? (sizes[1], sizes[1] - sizes[2]) : (0, 0)
    }

    /// Makes the allocator return its free pages to the system.
    static func trim() { _ = mallocTrim?(0) }

    /// Swift's Glibc module does not declare malloc_trim(3).
    private static let mallocTrim = unsafeBitCast(
        dlsym(nil, "malloc_trim"), to: (@convention(c) @Sendable (Int) -> Int32)?.self)
}
