import Foundation
public import Testing

// These functions do the same as `#expect` and `#require`, but the compiler has no macro to expand for each
// call. For the same reason, the caller's location does not come from `#_sourceLocation`.

/// Checks that two values are equal, and shows both if they are not.
public func expectEqual<Value: Equatable>(
    _ actual: Value, _ expected: Value, _ comment: @autoclosure () -> Comment? = nil,
    fileID: String = #fileID, filePath: String = #filePath, line: Int = #line, column: Int = #column
) {
    guard actual != expected else { return }
    let location = SourceLocation(fileID: fileID, filePath: filePath, line: line, column: column)
    #expect(actual == expected, location.source(with: comment()), sourceLocation: location)
}

/// Checks a condition that joins several others, of which `#expect` would not show the values either.
public func expectTrue(
    _ condition: Bool, _ comment: @autoclosure () -> Comment? = nil,
    fileID: String = #fileID, filePath: String = #filePath, line: Int = #line, column: Int = #column
) {
    guard !condition else { return }
    let location = SourceLocation(fileID: fileID, filePath: filePath, line: line, column: column)
    #expect(condition, location.source(with: comment()), sourceLocation: location)
}

/// Returns a value, or ends the test if it is nil. Unlike `#require`, it is safe for the result of a C
/// function that takes a string or an array, whose temporary pointer the macro would free before the call.
public func unwrap<Value>(
    _ value: Value?, _ comment: @autoclosure () -> Comment? = nil,
    fileID: String = #fileID, filePath: String = #filePath, line: Int = #line, column: Int = #column
) throws -> Value {
    if let value { return value }
    let location = SourceLocation(fileID: fileID, filePath: filePath, line: line, column: column)
    return try #require(value, location.source(with: comment()), sourceLocation: location)
}

extension SourceLocation {
    /// Returns the line of code at this location, followed by a comment.
    fileprivate func source(with comment: Comment?) -> Comment {
        let text = (try? String(contentsOfFile: filePath, encoding: .utf8)) ?? ""
        let code = text.split(separator: "\n", omittingEmptySubsequences: false).dropFirst(line - 1).first
        let parts = [code?.trimmingCharacters(in: .whitespaces), comment?.rawValue]
        return Comment(rawValue: parts.compactMap(\.self).joined(separator: "\n"))
    }
}
