/// The task-local values that a thread passes to its helper threads, so that their memory and waits are
/// attributed to the same work.
struct WorkContext: Sendable {
    private let account = MemoryAccount.current
    private let group = Waits.group
    private let inquiry = Inquiry.current

    func run(_ body: () -> Void) {
        MemoryAccount.$current.withValue(account) {
            Waits.$group.withValue(group) { Inquiry.$current.withValue(inquiry, operation: body) }
        }
    }
}
