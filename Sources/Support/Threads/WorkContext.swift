/// What a thread passes to the threads that help it, so that their memory and waits count for the same work.
struct WorkContext: Sendable {
    private let account = MemoryAccount.current
    private let group = Waits.group

    func run(_ body: () -> Void) {
        MemoryAccount.$current.withValue(account) { Waits.$group.withValue(group, operation: body) }
    }
}
