import Synchronization

/// A regular expression that is compiled once for each place in the code. A bare literal is parsed and
/// compiled each time that it is met, which took most of the time of planning a scene.
///
/// - Parameter literal: always the same at this place.
public func compiled<Output>(
    _ literal: @autoclosure () -> Regex<Output>, file: String = #fileID, line: Int = #line,
    column: Int = #column
) -> Regex<Output> {
    let place = CompiledRegex.Place(file: file, line: line, column: column)
    if let known = CompiledRegex.all.withLock({ $0[place] })?.regex as? Regex<Output> { return known }
    let regex = literal()
    _ = "".wholeMatch(of: regex)
    let made = CompiledRegex(regex: regex)
    CompiledRegex.all.withLock { $0[place] = made }
    return regex
}

/// `@unchecked` stands for what `compiled` does: the first match compiles it, and later ones only read.
private struct CompiledRegex: @unchecked Sendable {
    struct Place: Hashable {
        let file: String
        let line: Int
        let column: Int
    }

    static let all = Mutex<[Place: CompiledRegex]>([:])

    let regex: Any
}
