extension Dictionary where Key: Comparable {
    /// Returns a property of each value, in the order of the keys. A loop over the dictionary would copy each
    /// value, which for a large state machine costs more than the rest of a step.
    mutating func readInPlace<Property>(_ read: (inout Value) -> Property) -> [(Key, Property)] {
        keys.sorted().map { key in (key, read(&self[key]!)) }
    }
}
