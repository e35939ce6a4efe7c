/// Adds a fast substring search to strings.
extension String {
    /// Searches for the UTF-8 bytes of a text. `contains` compares characters, which takes microseconds, and
    /// planning searches the path of every file several times.
    public func containsBytes(of text: StaticString) -> Bool {
        let wanted = UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        var copy = self
        return copy.withUTF8 { bytes in
            bytes.indices.contains { bytes[$0] == wanted[0] && bytes[$0...].starts(with: wanted) }
        }
    }
}
