import Cluster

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
    private static let stageMark: UInt64 = 0x6172_6561_7374_6167

    init(encoded key: Digest?) {
        if let words = key?.words, words.2 == 0, words.3 == Self.stageMark {
            self = .stage(words.0, words.1)
        } else {
            self = key.flatMap(PartitionKey.init(encoded:)).map(ChildKey.partition) ?? .sheet(key)
        }
    }

    var encoded: Digest? {
        switch self {
        case .sheet(let digest): digest
        case .partition(let key): key.encoded
        case .stage(let first, let second): Digest(first, second, 0, Self.stageMark)
        }
    }
}
