import CKernels
import Foundation

/// Hashes of up to four parts of files at once (`arb_hash_four`).
enum FileHashes {
    struct Part {
        let file: Int32
        let start: Int
        let length: Int
    }

    private static let lanes = Int(ARB_HASH_LANES)
    private static let block = Int(ARB_HASH_BLOCK)
    /// Blocks of each part that are read at a time: those of all parts stay in a core's own cache.
    private static let blocksAtOnce = 512

    /// - Returns: nil when a file cannot be read or is too short, with the reason in `errno`.
    static func side(by parts: [Part]) -> [ContentHash]? {
        precondition((1...lanes).contains(parts.count), "\(parts.count) parts side by side")
        let room = blocksAtOnce * block
        let buffer = UnsafeMutablePointer<UInt8>.allocate(capacity: lanes * room)
        defer { buffer.deallocate() }
        buffer.initialize(repeating: 0, count: lanes * room)
        let pieces = (0..<lanes).map { UnsafePointer<UInt8>?(buffer + $0 * room) }
        // Lanes without a part, or whose part has ended, hash what lies in their buffer for nobody.
        var messages = [arb_hash](repeating: arb_hash_begin(UInt32(ContentHash.byteCount)), count: lanes)
        var places = [Int](repeating: 0, count: parts.count)
        var hashes = [ContentHash?](repeating: nil, count: parts.count)
        func read(_ count: Int, of lane: Int) -> Bool {
            let part = parts[lane]
            var done = 0
            while done < count {
                let place = off_t(part.start + places[lane] + done)
                let found = pread(part.file, buffer + lane * room + done, count - done, place)
                if found < 0, errno == EINTR { continue }
                if found == 0 { errno = EIO }
                guard found > 0 else { return false }
                done += found
            }
            places[lane] += count
            return true
        }
        while true {
            for lane in parts.indices where hashes[lane] == nil {
                let rest = parts[lane].length - places[lane]
                guard rest <= block else { continue }
                guard read(rest, of: lane) else { return nil }
                arb_hash_end(&messages[lane], pieces[lane], rest)
                hashes[lane] = ContentHash(ended: messages[lane])
            }
            let open = parts.indices.filter { hashes[$0] == nil }
            // The last block of each is for `arb_hash_end`.
            guard let least = open.map({ (parts[$0].length - places[$0] - 1) / block }).min() else { break }
            let count = min(least, blocksAtOnce)
            for lane in open { guard read(count * block, of: lane) else { return nil } }
            arb_hash_four(&messages, pieces, count)
        }
        return hashes.compactMap { $0 }
    }
}
