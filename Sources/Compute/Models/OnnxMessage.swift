import Mosaic

/// Why a model's file cannot be used, as the end of a sentence.
public struct ModelError: Error, CustomStringConvertible {
    public let description: String

    init(_ description: String) { self.description = description }

    static func damaged(_ fault: String) -> Self { Self("it is damaged (\(fault)); export it again") }

    static let unreadable = Self("it is not ONNX, or it is damaged; export it with skl2onnx or onnxmltools")
}

/// A message of Protocol Buffers, read in place: a forest has a text for each of its millions of nodes, which
/// generated code would turn into as many objects.
struct OnnxMessage {
    let bytes: UnsafeRawBufferPointer

    /// Hands over each value of a field: a number, or else bytes.
    @inline(__always)
    func forEach(_ field: UInt64, _ body: (UInt64, UnsafeRawBufferPointer?) throws -> Bool) throws {
        var place = 0
        while place < bytes.count {
            let tag = try varint(&place)
            let number: UInt64 =
                switch tag & 7 {
                case 0, 2: try varint(&place)
                case 1: 8
                case 5: 4
                default: throw ModelError.unreadable
                }
            var content: UnsafeRawBufferPointer?
            if tag & 7 != 0 {
                guard number <= UInt64(bytes.count - place) else { throw ModelError.unreadable }
                content = UnsafeRawBufferPointer(
                    start: bytes.baseAddress.map { $0 + place }, count: Int(number))
                place += Int(number)
            }
            if tag >> 3 == field, try !body(number, content) { return }
        }
    }

    @inline(__always)
    private func varint(_ place: inout Int) throws -> UInt64 {
        var (number, shift): (UInt64, UInt64) = (0, 0)
        while place < bytes.count, shift < 64 {
            let byte = bytes[place]
            (number, shift, place) = (number | UInt64(byte & 127) &<< shift, shift + 7, place + 1)
            if byte < 128 { return number }
        }
        throw ModelError.unreadable
    }

    func messages(_ field: UInt64) throws -> [OnnxMessage] {
        var all: [OnnxMessage] = []
        try forEach(field) { _, content in
            guard let content, all.count < 1 << 16 else { throw ModelError.unreadable }
            all.append(OnnxMessage(bytes: content))
            return true
        }
        return all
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

    /// Reads whole numbers, packed or not. Those beyond the type become its ends.
    func integers<Number: FixedWidthInteger>(_ field: UInt64, as _: Number.Type = Int.self) throws -> [Number]
    {
        var all: [Number] = []
        try forEach(field) { number, content in
            var place = 0
            if content == nil { all.append(Number(clamping: Int64(bitPattern: number))) }
            while let content, place < content.count {
                all.append(
                    Number(clamping: Int64(bitPattern: try OnnxMessage(bytes: content).varint(&place))))
            }
            return true
        }
        return all
    }

    /// Reads numbers of a fixed size.
    func fixed<Stored: BitwiseCopyable, Number>(_ field: UInt64, _ convert: (Stored) -> Number) throws
        -> [Number]
    {
        var all: [Number] = []
        let size = MemoryLayout<Stored>.size
        try forEach(field) { _, content in
            guard let content, content.count % size == 0 else { throw ModelError.unreadable }
            for place in 0..<content.count / size {
                all.append(convert(content.loadUnaligned(fromByteOffset: place * size, as: Stored.self)))
            }
            return true
        }
        return all
    }

    func floats(_ field: UInt64) throws -> [Double] { try fixed(field) { (stored: Float) in Double(stored) } }
}

/// A `TensorProto`.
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
            numbers = try (message.integers(5) + message.fixed(9) { (own: Int32) in Int(own) }).map {
                Double($0)
            }
        case 7:
            numbers = try (message.integers(7) + message.fixed(9) { (own: Int) in own }).map { Double($0) }
        case 8: texts = try message.messages(6).map(\.text)
        case 11: numbers = try [10, 9].flatMap { try message.fixed($0) { (own: Double) in own } }
        default: throw ModelError("it has weights of an unsupported type; export it in float32")
        }
        let size = shape.reduce(1.0) { $0 * Double($1) }
        guard shape.allSatisfy({ $0 > 0 }), size == Double(numbers.count + texts.count) else {
            throw ModelError.damaged("a tensor does not have its size")
        }
    }
}

/// A `NodeProto`.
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
    func places(_ key: String) throws -> [Int32] { try attributes[key]?.integers(8, as: Int32.self) ?? [] }

    func numbers(_ key: String) throws -> [Double] {
        try tensor(key + "_as_tensor")?.numbers ?? attributes[key]?.floats(7) ?? []
    }

    /// The labels of a classifier.
    func labels() throws -> [String] {
        if let texts = attributes["classlabels_strings"] { return try texts.messages(9).map(\.text) }
        let numbers = try (attributes["classlabels_int64s"] ?? attributes["classlabels_ints"])?.integers(8)
        return (numbers ?? []).prefix(1 << 16).map { "\($0)" }
    }

    var misfit: ModelError { .damaged("the inputs or attributes of \(name) do not fit") }

    func unsupported(_ what: String) -> ModelError {
        ModelError("it uses \(name) \(what), which is not supported")
    }
}
