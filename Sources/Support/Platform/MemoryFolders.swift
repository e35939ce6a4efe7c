import CKernels

/// Recognises folders on tmpfs, whose files count towards the memory limit of a batch job or a container.
public enum MemoryFolders {
    /// Returns whether the files of an existing folder take memory.
    public static func contains(_ folder: String) -> Bool { arb_is_in_memory(folder) != 0 }
}
