/// Limits on the number of map entries in an imported file.
enum EntryLimits {
    static let entries = 200_000
    /// An import of more entries is probably a mistake, and gets a warning.
    static let warningThreshold = 5000
}
