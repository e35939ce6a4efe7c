public import Testing

/// Unwraps the result of a C function that takes a string or an array. `#require` would free the temporary
/// pointer to that argument before it calls the function.
public func unwrap<T>(_ value: T?, sourceLocation: SourceLocation = #_sourceLocation) throws -> T {
    try #require(value, sourceLocation: sourceLocation)
}
