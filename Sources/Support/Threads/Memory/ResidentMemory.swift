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
    package static func trim() { _ = mallocTrim?(0) }

    /// Removes the machine code of the program and its libraries from the resident set. Pages that are needed
    /// again come back from the system's file cache.
    static func releaseCode() {
        let visit: ObjectVisitor = { object, _, _ in
            // These are the fields dlpi_addr, dlpi_phdr and dlpi_phnum of `struct dl_phdr_info`.
            let address = object.load(as: UInt.self)
            let segments = UnsafeBufferPointer(
                start: object.load(fromByteOffset: 16, as: UnsafePointer<Elf64_Phdr>.self),
                count: Int(object.load(fromByteOffset: 24, as: UInt16.self)))
            let page = UInt(sysconf(Int32(_SC_PAGESIZE)))
            for segment in segments where segment.p_type == PT_LOAD && segment.p_flags == PF_R | PF_X {
                // Only whole pages are released, because a neighbouring segment may have been written to.
                let start = (address + UInt(segment.p_vaddr) + page - 1) / page * page
                let end = (address + UInt(segment.p_vaddr + segment.p_filesz)) / page * page
                guard start < end else { continue }
                madvise(UnsafeMutableRawPointer(bitPattern: start), Int(end - start), MADV_DONTNEED)
            }
            return 0
        }
        _ = forEachLoadedObject?(visit, nil)
    }

    private typealias ObjectVisitor = @convention(c) (UnsafeRawPointer, Int, UnsafeRawPointer?) -> Int32

    /// Swift's Glibc module does not declare dl_iterate_phdr(3). No library is unloaded while it runs.
    private static let forEachLoadedObject = unsafeBitCast(
        dlsym(nil, "dl_iterate_phdr"),
        to: (@convention(c) @Sendable (ObjectVisitor, UnsafeRawPointer?) -> Int32)?.self)

    /// Swift's Glibc module does not declare malloc_trim(3).
    private static let mallocTrim = unsafeBitCast(
        dlsym(nil, "malloc_trim"), to: (@convention(c) @Sendable (Int) -> Int32)?.self)
}
