/// Throws a `RequestError` that lists the allowed keys if a decoded object has any other key.
package func refuseUnknownKeys(_ decoder: any Decoder, allowed: [some CodingKey], of subject: String) throws {
    let known = allowed.map(\.stringValue)
    let written = try decoder.container(keyedBy: StringCodingKey.self).allKeys.map(\.stringValue)
    guard let unknown = written.filter({ !known.contains($0) }).min() else { return }
    throw RequestError(
        "\(subject) has an unknown key \(RequestError.quoted(unknown)); use "
            + known.joined(separator: ", "))
}

/// A coding key that accepts any string.
public struct StringCodingKey: CodingKey {
    public let stringValue: String
    public let intValue: Int? = nil

    public init(stringValue: String) { self.stringValue = stringValue }

    public init?(intValue: Int) { nil }
}
