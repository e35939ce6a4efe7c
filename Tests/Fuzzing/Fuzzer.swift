import Foundation

/// Generates reproducible random inputs for property tests. ARBUTUS_FUZZ_SEED selects other inputs, and
/// ARBUTUS_FUZZ_SECONDS sets how long each test runs.
public struct Fuzzer: RandomNumberGenerator {
    /// The ways in which `damaged` changes its input.
    public enum Mutation: CaseIterable, Sendable {
        case changeByte, removePiece, repeatPiece, truncate, insertWord, replaceByWord
    }

    /// Replacing by a word is twice as likely as each other mutation.
    private static let weightedMutations = Mutation.allCases + [.replaceByWord]

    /// The seed of this round. Set ARBUTUS_FUZZ_SEED to it to replay the round first.
    public let seed: UInt64
    /// The kinds of mutations that this fuzzer has made.
    public private(set) var mutations: Set<Mutation> = []
    private var state: UInt64

    public init(seed: UInt64) { (self.seed, state) = (seed, seed) }

    /// The seed that ARBUTUS_FUZZ_SEED names.
    public static func seed(otherwise: UInt64) -> UInt64 {
        ProcessInfo.processInfo.environment["ARBUTUS_FUZZ_SEED"].flatMap(UInt64.init) ?? otherwise
    }

    /// Runs at least `count` rounds, each with a fuzzer of its own.
    public static func rounds(_ count: Int, _ round: (inout Fuzzer) throws -> Void) rethrows {
        let environment = ProcessInfo.processInfo.environment
        let first = seed(otherwise: 1)
        let end =
            ContinuousClock.now + .seconds(environment["ARBUTUS_FUZZ_SECONDS"].flatMap(Double.init) ?? 0)
        var done: UInt64 = 0
        while done < count || ContinuousClock.now < end {
            var fuzzer = Fuzzer(seed: first &+ done)
            try round(&fuzzer)
            done += 1
        }
    }

    /// SplitMix64 (Steele, Lea and Flood, 2014).
    public mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15
        var mixed = (state ^ state >> 30) &* 0xBF58_476D_1CE4_E5B9
        mixed = (mixed ^ mixed >> 27) &* 0x94D0_49BB_1331_11EB
        return mixed ^ mixed >> 31
    }

    /// A number from 0 to one less than `count`.
    public mutating func below(_ count: Int) -> Int { Int.random(in: 0..<count, using: &self) }

    /// Returns a random element.
    public mutating func pick<T>(_ choices: [T]) -> T { choices[below(choices.count)] }

    /// Returns a copy with a few random mutations, which may insert `words`, such as a parser's keywords.
    public mutating func damaged(_ bytes: [UInt8], words: [String] = []) -> [UInt8] {
        let words = words + "<>&\"',;{}[]()0-\n".map { String($0) } + ["1e999", "nan", "9223372036854775807"]
        var bytes = bytes
        for _ in 0...below(4) where !bytes.isEmpty {
            let place = below(bytes.count)
            let piece = place..<min(bytes.count, place + 1 + below(20))
            let mutation = pick(Self.weightedMutations)
            mutations.insert(mutation)
            switch mutation {
            case .changeByte: bytes[place] = UInt8(below(256))
            case .removePiece: bytes.removeSubrange(piece)
            case .repeatPiece: bytes.insert(contentsOf: bytes[piece], at: place)
            case .truncate: bytes.removeSubrange(place...)
            case .insertWord: bytes.insert(contentsOf: pick(words).utf8, at: place)
            case .replaceByWord: bytes.replaceSubrange(place...place, with: pick(words).utf8)
            }
        }
        return bytes
    }

    /// Returns a copy of a string with a few random mutations.
    public mutating func damaged(_ text: String, words: [String] = []) -> String {
        String(decoding: damaged(Array(text.utf8), words: words), as: UTF8.self)
    }
}
