import Synchronization

/// A value that is computed on its first use, once for all threads.
public final class Lazy<Value: Sendable>: Sendable {
    private let make: @Sendable () -> Value
    private let known = Mutex<Value?>(nil)

    public init(_ make: @escaping @Sendable () -> Value) { self.make = make }

    /// Computes the value, unless that has been done.
    public var value: Value {
        known.withLock { known in
            let value = known ?? make()
            known = value
            return value
        }
    }

    /// Whether the value has been asked for.
    public var isComputed: Bool { known.withLock { $0 != nil } }
}

/// A property that may be decoded on its first use. It is compared and encoded as its value is.
@propertyWrapper
public struct Deferred<Value: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    private indirect enum Storage: Sendable {
        case decoded(Value)
        case pending(template: Deferred, Lazy<Deferred>)
    }

    private var storage: Storage

    public init(wrappedValue: Value) { storage = .decoded(wrappedValue) }

    public init(from decoder: any Decoder) throws {
        storage = .decoded(try decoder.singleValueContainer().decode(Value.self))
    }

    /// Decodes the value, unless that has been done.
    public var wrappedValue: Value {
        get {
            switch storage {
            case .decoded(let value): value
            case .pending(_, let decoded): decoded.value.wrappedValue
            }
        }
        set { storage = .decoded(newValue) }
    }

    /// What the property held before `postpone`, or else the property itself.
    package var template: Deferred { if case .pending(let template, _) = storage { template } else { self } }

    package var isDecoded: Bool {
        if case .pending(_, let decoded) = storage { decoded.isComputed } else { true }
    }

    package mutating func postpone(_ decode: @escaping @Sendable () -> Deferred) {
        storage = .pending(template: self, Lazy(decode))
    }

    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(wrappedValue)
    }

    public static func == (a: Self, b: Self) -> Bool { a.wrappedValue == b.wrappedValue }

    public func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}

extension KeyedEncodingContainer {
    /// Leaves nil out, as synthesized code does for a plain optional.
    mutating func encode<Value>(_ property: Deferred<Value?>, forKey key: Key) throws {
        try encodeIfPresent(property.wrappedValue, forKey: key)
    }
}

extension KeyedDecodingContainer {
    func decode<Value>(_ type: Deferred<Value?>.Type, forKey key: Key) throws -> Deferred<Value?> {
        Deferred(wrappedValue: try decodeIfPresent(Value.self, forKey: key))
    }
}
