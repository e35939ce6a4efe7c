import CKernels
import Foundation

/// Computes the BLAKE2b hashes of up to four file ranges at once, one per SIMD lane (`arb_hash_four`).
enum FileHashes {
    struct Part {
        let file: Int32
        let start: Int
        let length: Int
    }

    private static let lanes = Int(ARB_HASH_LANES)
    private static let block = Int(ARB_HASH_BLOCK)
    /// This many blocks of each part are read at a time, so that all parts fit into one core's cache.
    private static let blocksAtOnce = 512

    /// - Returns: nil when a file cannot be read or is too short, with the reason in `errno`.
    static func hashes(of parts: [Part]) -> [ContentHash]? {
        precondition((1...lanes).contains(parts.count), "\(parts.count) parts side by side")
        let laneBytes = blocksAtOnce * block
        let buffer = UnsafeMutablePointer<UInt8>.allocate(capacity: lanes * laneBytes)
        defer { buffer.deallocate() }
        buffer.initialize(repeating: 0, count: lanes * laneBytes)
        let pieces = (0..<lanes).map { UnsafePointer<UInt8>?(buffer + $0 * laneBytes) }
        // Unused and finished lanes hash whatever is in their buffers, and the result is ignored.
        var messages = [arb_hash](repeating: arb_hash_begin(UInt32(ContentHash.byteCount)), count: lanes)
        var offsets = [Int](repeating: 0, count: parts.count)
        var hashes = [ContentHash?](repeating: nil, count: parts.count)
        func read(_ count: Int, of lane: Int) -> Bool {
            let part = parts[lane]
            var done = 0
            while done < count {
                let position = off_t(part.start + offsets[lane] + done)
                let found = pread(part.file, buffer + lane * laneBytes + done, count - done, position)
                if found < 0, errno == EINTR { continue }
                if found == 0 { errno = EIO }
                guard found > 0 else { return false }
                done += found
            }
            offsets[lane] += count
            return true
        }
        while true {
            for lane in parts.indices where hashes[lane] == nil {
                let rest = parts[lane].length - offsets[lane]
                guard rest <= block else { continue }
                guard read(rest, of: lane) else { return nil }
                arb_hash_end(&messages[lane], pieces[lane], rest)
                hashes[lane] = ContentHash(ended: messages[lane])
            }
            let unfinished = parts.indices.filter { hashes[$0] == nil }
            // The last block of each part is left for `arb_hash_end`.
            guard let commonBlocks = unfinished.map({ (parts[$0].length - offsets[$0] - 1) / block }).min()
            else { break }
            let count = min(commonBlocks, blocksAtOnce)
            for lane in unfinished { guard read(count * block, of: lane) else { return nil } }
            arb_hash_four(&messages, pieces, count)
        }
        return hashes.compactMap { $0 }
    }
}
