import CKernels

/// Tunes `malloc` for buffers of several hundred kilobytes and more, such as decoded blocks.
public enum LargeBuffers {
    /// Makes glibc return such buffers to the system when they are freed. Call it once, before allocating
    /// any.
    ///
    /// By default glibc keeps freed buffers of up to 32 MiB (mallopt(3), dynamic mmap threshold). Ours have
    /// many sizes and fragment the heap, which doubles the memory in use, and most is never returned.
    public static func returnWhenFreed() { arb_return_buffers_from(400_000) }

    /// Keeps the threads' heaps from using up a limited address space. It must precede the first thread.
    public static func fitAddressSpace() { arb_limit_arenas() }
}
