/// Stops the node if the protocol has a bug, before a result can go wrong. Unlike `precondition`, it prints
/// its message in optimised builds too. The condition must be cheap, and no peer may be able to violate it.
@inline(__always)
func invariant(
    _ holds: Bool, _ violation: @autoclosure () -> String, file: StaticString = #fileID, line: UInt = #line
) {
    if !holds { violated(violation(), file: file, line: line) }
}

/// Stops the node, and names the state that should have been impossible.
@inline(never)
func violated(_ violation: String, file: StaticString = #fileID, line: UInt = #line) -> Never {
    fatalError("an invariant of the cluster protocol is violated: \(violation)", file: file, line: line)
}
