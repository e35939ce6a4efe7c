extension String {
    /// Returns the string repeated `count` times. It doubles the string, because `String(repeating:count:)`
    /// appends one copy at a time, which takes seconds for the largest inputs.
    func repeated(_ count: Int) -> String {
        guard count > 0 else { return "" }
        let half = repeated(count / 2)
        return count.isMultiple(of: 2) ? half + half : half + half + self
    }
}
