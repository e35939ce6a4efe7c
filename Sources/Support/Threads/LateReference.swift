import Synchronization

/// A weak reference to an object whose own parts need to call it, and so are made before it exists. Using the
/// reference before it is set stops the program, because the call would otherwise be lost without a trace.
public final class LateReference<Target: AnyObject & Sendable>: Sendable {
    private struct Weak { weak var target: Target? }

    private let held = Mutex<Weak?>(nil)

    public init() {}

    /// Sets the target, which is allowed once.
    public func set(_ target: Target) {
        let old = held.withLock { exchange(&$0, with: Weak(target: target)) }
        precondition(old == nil, "the reference to \(Target.self) was set twice")
    }

    /// The target, or nil once it has been released.
    public var target: Target? {
        guard let reference = held.withLock({ $0 }) else {
            preconditionFailure("\(Target.self) was called before it was made")
        }
        return reference.target
    }
}
