/// Which chunks of servers' files are on their way, and which are in GDAL's memory.
///
/// GDAL asks servers for whole chunks and keeps the latest; two threads that want the same one at once would
/// both ask for it.
struct ChunkCache {
    private struct Chunk: Hashable {
        let path: String
        let number: Int
    }

    private enum State { case asked, here }

    /// Bytes of a chunk.
    private let size: Int
    /// Chunks that GDAL is sure to keep.
    private let limit: Int
    private var states: [Chunk: State] = [:]
    /// Those in GDAL's memory, the oldest first.
    private var kept: [Chunk] = []

    init(size: Int, limit: Int) { (self.size, self.limit) = (size, limit) }

    private func chunks(_ bytes: Range<Int>, _ path: String) -> [Chunk] {
        guard !bytes.isEmpty else { return [] }
        return (bytes.lowerBound / size...(bytes.upperBound - 1) / size).map { Chunk(path: path, number: $0) }
    }

    /// Marks what of `bytes` is neither here nor on its way as asked for.
    ///
    /// - Returns: whole chunks, which the caller fetches and then reports with `ended`.
    mutating func claim(_ bytes: Range<Int>, of path: String) -> [Range<Int>] {
        var claimed: [Range<Int>] = []
        for chunk in chunks(bytes, path) where states[chunk] == nil {
            states[chunk] = .asked
            let start = chunk.number * size
            if let last = claimed.last, last.upperBound == start {
                claimed[claimed.count - 1] = last.lowerBound..<start + size
            } else {
                claimed.append(start..<start + size)
            }
        }
        return claimed
    }

    /// Whether somebody fetches a part of `bytes`.
    func isComing(_ bytes: Range<Int>, of path: String) -> Bool {
        chunks(bytes, path).contains { states[$0] == .asked }
    }

    /// Whether all of `bytes` are in GDAL's memory.
    func isHere(_ bytes: Range<Int>, of path: String) -> Bool {
        chunks(bytes, path).allSatisfy { states[$0] == .here }
    }

    /// Claimed bytes are in GDAL's memory now, or could not be had.
    mutating func ended(_ claimed: Range<Int>, of path: String, isHere: Bool) {
        for chunk in chunks(claimed, path) {
            states[chunk] = isHere ? .here : nil
            if isHere { kept.append(chunk) }
        }
        guard kept.count > limit else { return }
        // An eighth more than it must: to remove the first of an array moves all others.
        let forgotten = kept.prefix(kept.count - limit + limit / 8)
        for chunk in forgotten { states[chunk] = nil }
        kept.removeFirst(forgotten.count)
    }

    /// Counts a file's first chunk, where its header is, as new.
    ///
    /// - Returns: whether it is here; the caller then reads it, and GDAL keeps it, too.
    mutating func renewHeader(of path: String) -> Bool {
        let header = Chunk(path: path, number: 0)
        guard states[header] == .here, let place = kept.firstIndex(of: header) else { return false }
        kept.append(kept.remove(at: place))
        return true
    }

    /// GDAL's memory has nothing of a file any more.
    mutating func forget(_ path: String) {
        for chunk in kept where chunk.path == path { states[chunk] = nil }
        kept.removeAll { $0.path == path }
    }
}
