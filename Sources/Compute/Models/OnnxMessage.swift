/// The reason why a model file cannot be used, worded as the end of an error message.
public struct ModelError: Error, CustomStringConvertible {
    public let description: String

    init(_ description: String) { self.description = description }

    static func damaged(_ fault: String) -> Self { Self("it is damaged (\(fault)); export it again") }

    static let unreadable = Self("it is not ONNX, or it is damaged; export it with skl2onnx or onnxmltools")
}

/// A Protocol Buffers message of an ONNX file, read in place. A forest has a string for each of its millions
/// of nodes, which generated code would turn into as many objects.
struct OnnxMessage {
    let bytes: UnsafeRawBufferPointer

    /// Calls `body` with each value of a field, as a varint or as bytes, until it returns false.
    @inline(__always)
    func forEach(_ field: UInt64, _ body: (UInt64, UnsafeRawBufferPointer?) throws -> Bool) throws {
        var position = 0
        while position < bytes.count {
            let tag = try varint(&position)
            // The wire type is 0 for a varint, 2 for bytes after their length, and 1 or 5 for 8 or 4 bytes.
            let number: UInt64 =
                switch tag & 7 {
                case 0, 2: try varint(&position)
                case 1: 8
                case 5: 4
                default: throw ModelError.unreadable
                }
            var content: UnsafeRawBufferPointer?
            if tag & 7 != 0 {
                guard number <= UInt64(bytes.count - position) else { throw ModelError.unreadable }
                content = UnsafeRawBufferPointer(
                    start: bytes.baseAddress.map { $0 + position }, count: Int(number))
                position += Int(number)
            }
            if tag >> 3 == field, try !body(number, content) { return }
        }
    }

    @inline(__always)
    private func varint(_ position: inout Int) throws -> UInt64 {
        var (number, shift): (UInt64, UInt64) = (0, 0)
        while position < bytes.count, shift < 64 {
            let byte = bytes[position]
            number = number | UInt64(byte & 127) &<< shift
            shift += 7
            position += 1
            if byte < 128 { return number }
        }
        throw ModelError.unreadable
    }

    func messages(_ field: UInt64) throws -> [OnnxMessage] {
        var values: [OnnxMessage] = []
        try forEach(field) { _, content in
            guard let content, values.count < 1 << 16 else { throw ModelError.unreadable }
            values.append(OnnxMessage(bytes: content))
            return true
        }
        return values
    }

    func first(_ field: UInt64) throws -> OnnxMessage? {
        var found: OnnxMessage?
        try forEach(field) { _, content in
            found = content.map(OnnxMessage.init)
            return false
        }
        return found
    }

    var text: String { String(decoding: bytes.prefix(1 << 17), as: UTF8.self) }

    func text(_ field: UInt64) throws -> String { try first(field)?.text ?? "" }

    /// Reads integers, packed or not, and clamps them to the range of the type.
    func integers<Number: FixedWidthInteger>(_ field: UInt64, as _: Number.Type = Int.self) throws -> [Number]
    {
        var values: [Number] = []
        try forEach(field) { number, content in
            var position = 0
            if content == nil { values.append(Number(clamping: Int64(bitPattern: number))) }
            while let content, position < content.count {
                values.append(
                    Number(clamping: Int64(bitPattern: try OnnxMessage(bytes: content).varint(&position))))
            }
            return true
        }
        return values
    }

    /// Reads numbers of a fixed size.
    func fixed<Stored: BitwiseCopyable, Number>(_ field: UInt64, _ convert: (Stored) -> Number) throws
        -> [Number]
    {
        var values: [Number] = []
        let size = MemoryLayout<Stored>.size
        try forEach(field) { _, content in
            guard let content, content.count % size == 0 else { throw ModelError.unreadable }
            for position in 0..<content.count / size {
                values.append(
                    convert(content.loadUnaligned(fromByteOffset: position * size, as: Stored.self)))
            }
            return true
        }
        return values
    }

    func floats(_ field: UInt64) throws -> [Double] { try fixed(field) { (stored: Float) in Double(stored) } }
}

/// A constant tensor, decoded from an ONNX `TensorProto`. Its fields are 1 dims, 2 data_type, 9 raw_data, 13
/// external_data, and one list per type: 4 float32, 5 int32, 6 string, 7 int64 and 10 float64.
struct OnnxTensor {
    var shape: [Int] = []
    var numbers: [Double] = []
    var texts: [String] = []

    init(_ message: OnnxMessage) throws {
        shape = try message.integers(1)
        guard try message.first(13) == nil else {
            throw ModelError("its weights are in another file; save it without external data")
        }
        switch try message.integers(2).first {
        case 1: numbers = try message.floats(4) + message.floats(9)
        case 6:
            numbers = try (message.integers(5) + message.fixed(9) { (value: Int32) in Int(value) }).map {
                Double($0)
            }
        case 7:
            numbers = try (message.integers(7) + message.fixed(9) { (value: Int) in value }).map {
                Double($0)
            }
        case 8: texts = try message.messages(6).map(\.text)
        case 11: numbers = try [10, 9].flatMap { try message.fixed($0) { (value: Double) in value } }
        default: throw ModelError("it has weights of an unsupported type; export it in float32")
        }
        let size = shape.reduce(1.0) { $0 * Double($1) }
        guard shape.allSatisfy({ $0 > 0 }), size == Double(numbers.count + texts.count) else {
            throw ModelError.damaged("a tensor's data does not match its shape")
        }
    }
}

/// An operator of the graph, decoded from a `NodeProto` (1 input, 2 output, 4 op_type, 5 attribute, 7
/// domain). An attribute has 1 name, one value (2 float, 3 int, 4 string, 5 tensor) or a list (7, 8, 9
/// likewise).
struct OnnxNode {
    let name: String
    let inputs, outputs: [String]
    private(set) var attributes: [String: OnnxMessage] = [:]

    init(_ message: OnnxMessage) throws {
        let domain = try message.text(7)
        name = try (["", "ai.onnx", "ai.onnx.ml"].contains(domain) ? "" : domain + ".") + message.text(4)
        (inputs, outputs) = (try message.messages(1).map(\.text), try message.messages(2).map(\.text))
        for attribute in try message.messages(5) { attributes[try attribute.text(1)] = attribute }
    }

    func integer(_ key: String) throws -> Int? { try attributes[key].map { try $0.integers(3).first ?? 0 } }
    func number(_ key: String) throws -> Double? { try attributes[key].map { try $0.floats(2).first ?? 0 } }
    func text(_ key: String) throws -> String? { try attributes[key]?.text(4) }
    func tensor(_ key: String) throws -> OnnxTensor? { try attributes[key]?.first(5).map(OnnxTensor.init) }
    func indices(_ key: String) throws -> [Int32] { try attributes[key]?.integers(8, as: Int32.self) ?? [] }

    func numbers(_ key: String) throws -> [Double] {
        try tensor(key + "_as_tensor")?.numbers ?? attributes[key]?.floats(7) ?? []
    }

    /// The labels of a classifier.
    func labels() throws -> [String] {
        if let texts = attributes["classlabels_strings"] { return try texts.messages(9).map(\.text) }
        let numbers = try (attributes["classlabels_int64s"] ?? attributes["classlabels_ints"])?.integers(8)
        return (numbers ?? []).prefix(1 << 16).map { "\($0)" }
    }

    var mismatchError: ModelError { .damaged("the inputs or attributes of \(name) are inconsistent") }

    func unsupported(_ what: String) -> ModelError {
        ModelError("it uses \(name) \(what), which is not supported")
    }
}
