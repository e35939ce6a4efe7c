/// Adds a fast substring search to strings.
extension String {
    /// Searches for the UTF-8 bytes of a text. `contains` compares characters, which takes microseconds, and
    /// planning searches the path of every file several times.
    public func containsBytes(of text: StaticString) -> Bool {
        let wanted = UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount)
        var copy = self
        return copy.withUTF8 { bytes in
            var start = 0
            while start + wanted.count <= bytes.count {
                var matched = 0
                while matched < wanted.count, bytes[start + matched] == wanted[matched] { matched += 1 }
                if matched == wanted.count { return true }
                start += 1
            }
            return false
        }
    }
}
