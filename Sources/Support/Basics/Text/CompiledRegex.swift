import Synchronization

/// Compiles a regular expression once per call site and caches it. A bare literal is compiled on every use,
/// which would dominate the time of planning a scene.
///
/// - Parameter literal: must be the same on every call from one call site.
public func compiled<Output>(
    _ literal: @autoclosure () -> Regex<Output>, file: String = #fileID, line: Int = #line,
    column: Int = #column
) -> Regex<Output> {
    let callSite = CompiledRegex.CallSite(file: file, line: line, column: column)
    if let known = CompiledRegex.all.withLock({ $0[callSite] })?.regex as? Regex<Output> { return known }
    let regex = literal()
    // The first match compiles the expression.
    _ = "".wholeMatch(of: regex)
    let made = CompiledRegex(regex: regex)
    CompiledRegex.all.withLock { $0[callSite] = made }
    return regex
}

/// A cache entry. `@unchecked` is safe because `compiled` runs the first match, and later matches only read.
private struct CompiledRegex: @unchecked Sendable {
    struct CallSite: Hashable {
        let file: String
        let line: Int
        let column: Int
    }

    static let all = Mutex<[CallSite: CompiledRegex]>([:])

    let regex: Any
}
