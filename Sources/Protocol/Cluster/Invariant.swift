/// Checks an invariant in debug builds. Unlike `assert`, it also does so in the simulator's tests, which are
/// optimised.
@inline(__always)
func invariant(
    _ holds: @autoclosure () -> Bool, _ violation: @autoclosure () -> String, file: StaticString = #file,
    line: UInt = #line
) {
    #if DEBUG
        guard !holds() else { return }
        // An optimised `precondition` does not print its message.
        print("\(file):\(line): \(violation())")
        preconditionFailure("an invariant of the protocol does not hold", file: file, line: line)
    #endif
}
