extension [Double] {
    /// The sorted values. A debug build optimises this module, but not a call of `sorted()` in most others.
    public var ascending: [Double] { sorted() }
}
