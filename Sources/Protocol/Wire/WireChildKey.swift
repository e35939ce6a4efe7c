public import Cluster

// The wire format and the journal have no field for the kind of a child job, only a key of 32 bytes. The key
// of a partition ends with the letters "partitio", that of a stage with "areastag", and any other key belongs
// to a sheet.

extension PartitionKey {
    /// The last word of the encoded key, which is "partitio" in ASCII.
    private static let mark: UInt64 = 0x7061_7274_6974_696F

    /// Decodes a key, or returns nil if it is not that of a partition.
    init?(encoded key: Digest) {
        guard key.words.3 == Self.mark else { return nil }
        self.init(
            planHash: key.words.0, gapsHash: key.words.1, number: Int(key.words.2 >> 32),
            count: Int(key.words.2 & 0xFFFF_FFFF))
    }

    var encoded: Digest {
        Digest(planHash, gapsHash, UInt64(clamping: number) << 32 | UInt64(clamping: count), Self.mark)
    }
}

extension ChildKey {
    /// Release 0.3.0 stored no keys of sheets. This one matches no plan.
    public static let unknownSheet = ChildKey.sheet(Digest(0, 0, 0, 0))

    private static let stageMark: UInt64 = 0x6172_6561_7374_6167

    init(encoded key: Digest?) {
        if let words = key?.words, words.2 == 0, words.3 == Self.stageMark {
            self = .stage(words.0, words.1)
        } else {
            self =
                key.flatMap(PartitionKey.init(encoded:)).map(ChildKey.partition) ?? key.map(ChildKey.sheet)
                ?? .unknownSheet
        }
    }

    var encoded: Digest? {
        switch self {
        case .sheet(let digest): self == .unknownSheet ? nil : digest
        case .partition(let key): key.encoded
        case .stage(let first, let second): Digest(first, second, 0, Self.stageMark)
        }
    }
}

extension ChildOrigin {
    /// Release 0.3.0 identified a sheet by the parent's id, with the sheet's number in these bits.
    private static let legacyBits: UInt64 = 0xFFFF

    /// Recognises a sheet that release 0.3.0 stored, by its id and a title that ends like `, sheet 3, 0`.
    public init?(legacy id: JobID, title: String) {
        let titleParts = title.split(separator: ",").suffix(2)
        guard id.low & Self.legacyBits != 0, titleParts.count == 2, let column = titleParts.first,
            let row = titleParts.last,
            column.hasPrefix(" sheet "), UInt16(column.dropFirst(7)) != nil, UInt16(row.dropFirst()) != nil
        else { return nil }
        self.init(
            parent: JobID(high: id.high, low: id.low & ~Self.legacyBits),
            number: Int(id.low & Self.legacyBits), key: .unknownSheet, run: .first)
    }
}
