/// Keeps a large value on the heap, as `indirect` does for the case of an enum. It still behaves as a value.
///
/// The compiler writes code for every field wherever a struct is copied or destroyed. With this wrapper, the
/// state machines that contain each other are a reference each.
@propertyWrapper
public struct Indirect<Value: Sendable>: Sendable {
    // A box changes only while a single wrapper refers to it.
    private final class Box: @unchecked Sendable {
        @exclusivity(unchecked) var value: Value

        init(_ value: Value) { self.value = value }
    }

    private var box: Box

    /// Moves the value to the heap.
    @inline(never)
    public init(wrappedValue: Value) { box = Box(wrappedValue) }

    /// The value. A change copies it only if another wrapper shares it.
    public var wrappedValue: Value {
        _read { yield box.value }
        _modify {
            if !isKnownUniquelyReferenced(&box) { unshare() }
            yield &box.value
        }
    }

    @inline(never)
    private mutating func unshare() { box = Box(box.value) }
}

extension Indirect: Equatable where Value: Equatable {
    /// Compares the values.
    public static func == (left: Self, right: Self) -> Bool { left.wrappedValue == right.wrappedValue }
}

extension Indirect: Hashable where Value: Hashable {
    /// Hashes the value.
    public func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}
