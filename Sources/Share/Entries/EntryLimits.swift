/// How much a file with entries may hold.
enum EntryLimits {
    static let entries = 200_000
    /// More are rarely meant.
    static let usualEntries = 5000
}
