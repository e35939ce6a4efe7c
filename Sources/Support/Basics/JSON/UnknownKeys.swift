func refuseUnknownKeys(_ decoder: any Decoder, allowed: [some CodingKey], of owner: String) throws {
    let known = allowed.map(\.stringValue)
    let written = try decoder.container(keyedBy: WrittenKey.self).allKeys.map(\.stringValue)
    guard let unknown = written.filter({ !known.contains($0) }).min() else { return }
    throw RequestError(
        "\(owner) has an unknown key \(RequestError.quoted(unknown)); use "
            + known.joined(separator: ", "))
}

/// Any key of a file.
public struct WrittenKey: CodingKey {
    public let stringValue: String
    public let intValue: Int? = nil

    public init(stringValue: String) { self.stringValue = stringValue }

    public init?(intValue: Int) { nil }
}
