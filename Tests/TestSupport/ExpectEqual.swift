public import Testing

/// Checks that two values are equal, and shows both if they are not.
///
/// It does the same as `#expect(actual == expected)`, but the compiler has no macro to expand for each call.
/// For the same reason, the caller's location does not come from `#_sourceLocation`.
public func expectEqual<Value: Equatable>(
    _ actual: Value, _ expected: Value, _ comment: @autoclosure () -> Comment? = nil,
    fileID: String = #fileID, filePath: String = #filePath, line: Int = #line, column: Int = #column
) {
    guard actual != expected else { return }
    let location = SourceLocation(fileID: fileID, filePath: filePath, line: line, column: column)
    #expect(actual == expected, comment(), sourceLocation: location)
}
