import Blobs
import Foundation
import Threads

/// What this process has of one remote file. Nothing that is here or on its way is asked for again.
final class Download: Sendable {
    static let chunk = DownloadFolder.chunk
    /// Bytes of one request, at most.
    static let maxRequest = 8 << 20

    private struct State {
        /// Those of the latest answer.
        var facts: RemoteFile.Facts?
        var isOpening = false
        /// GDAL tries a file several times before it gives up.
        var failure: (file: RemoteFile, error: RasterError, time: ContinuousClock.Instant)?
        var pieces = PieceMap()
        var coming = RangeSet<Int>()
        var location: String?
    }

    let began = ContinuousClock.now
    private let state = Monitor(State())
    private let folder: DownloadFolder?
    /// The pieces in memory that an earlier job has left.
    private let inherited: [DownloadedPiece]
    /// Stands for the version where the server tells none, so that no other job takes these pieces.
    private let nonce = UUID().uuidString

    init(in folder: DownloadFolder?, after former: Download? = nil) {
        self.folder = folder
        inherited = (former?.pieces ?? []).filter { $0.stored == nil && !$0.isGone }
    }

    private var pieces: [DownloadedPiece] {
        state.withLock { $0.facts == nil ? inherited : $0.pieces.parts.map(\.piece) }
    }

    /// nil when the server was not asked yet.
    var known: RemoteFile.Facts? { state.withLock { $0.facts } }

    func has(_ bytes: Range<Int>) -> Bool { state.withLock { $0.pieces.missing(bytes).isEmpty } }

    /// Deletes all pieces: they are whole, but the server may have sent nonsense.
    func discard() { for piece in pieces { piece.remove() } }

    // MARK: Opening

    /// What the server says of the file. The first caller asks it.
    ///
    /// - Parameter count: bytes that are fetched along.
    func facts(_ file: RemoteFile, fetching count: Int = chunk) throws(RasterError) -> RemoteFile.Facts {
        if let peer = file.peer { return peer.facts }
        let found = state.wait { state -> Result<RemoteFile.Facts?, RasterError>? in
            if let facts = state.facts { return .success(facts) }
            guard !state.isOpening else { return nil }
            if let last = state.failure, last.file.path == file.path, last.file.access == file.access,
                last.time > .now - .seconds(1)
            {
                return .failure(last.error)
            }
            state.isOpening = true
            return .success(nil)
        }
        if let facts = try found.get() { return facts }
        do {
            let facts = try open(file, count)
            state.change { ($0.facts, $0.isOpening) = (facts, false) }
            return facts
        } catch {
            state.change { ($0.failure, $0.isOpening) = ((file, error, .now), false) }
            throw error
        }
    }

    /// Kept pieces count if the server still gives the file to us, in their version and with their first
    /// bytes.
    private func open(_ file: RemoteFile, _ count: Int) throws(RasterError) -> RemoteFile.Facts {
        let kept = inherited + (folder?.pieces(of: file.address) ?? []).map(DownloadedPiece.init)
        let starts = kept.filter { $0.bytes.lowerBound == 0 }
        let answer = try ask(file, 0..<(starts.first.map { min(512, $0.bytes.count / 64 + 1) } ?? count))
        let version = version(answer.facts, file)
        let hasChanged = starts.contains { piece in
            var start = Data(count: min(piece.bytes.count, answer.data.count))
            return piece.version == version && start.withUnsafeMutableBytes { piece.read(into: $0, at: 0) }
                && !answer.data.starts(with: start)
        }
        for piece in kept.sorted(by: { $0.bytes.lowerBound < $1.bytes.lowerBound })
        where piece.version == version {
            if hasChanged { piece.remove() } else { state.withLock { $0.pieces.add(piece) } }
        }
        if starts.isEmpty || answer.data.count > 512 { keep(answer, file) }
        return answer.facts
    }

    private func version(_ facts: RemoteFile.Facts, _ file: RemoteFile) -> String {
        DownloadFolder.name("\(file.address) \(facts.version ?? nonce)")
    }

    // MARK: Fetching

    private func ask(_ file: RemoteFile, _ bytes: Range<Int>) throws(RasterError) -> RemoteFile.Answer {
        if let peer = file.peer { return try peer.range(bytes) }
        let answer = try askServer(file, bytes)
        Downloads.count(answer.data.count)
        return answer
    }

    private func askServer(_ file: RemoteFile, _ bytes: Range<Int>) throws(RasterError) -> RemoteFile.Answer {
        guard var web = WebFetch(file) else { return try BucketFetch(file).range(bytes, known: known) }
        web.location = state.withLock { $0.location }
        let answer = try web.range(bytes)
        state.withLock { $0.location = answer.location }
        return answer
    }

    /// A piece bears the version of its own answer. Whether a job may use it is for `isReplaced` to say.
    private func keep(_ answer: RemoteFile.Answer, _ file: RemoteFile) {
        guard !answer.data.isEmpty, !answer.facts.isFolder, !has(answer.bytes) else { return }
        let version = version(answer.facts, file)
        let piece =
            folder?.write(answer.data, at: answer.offset, of: file.address, version: version).map(
                DownloadedPiece.init)
            ?? DownloadedPiece(answer.data, at: answer.offset, version: version)
        state.withLock { $0.pieces.add(piece) }
    }

    /// Fetches the chunks of `bytes` that are neither here nor on their way.
    ///
    /// - Parameter waits: whether it also waits for those on their way.
    /// - Returns: the answer with the first of `bytes`, if that was fetched now.
    @discardableResult
    func fetch(_ bytes: Range<Int>, of file: RemoteFile, waits: Bool = true) throws(RasterError) -> RemoteFile
        .Answer?
    {
        let size = try facts(file).size
        let end = min(size, (min(size, bytes.upperBound) + Self.chunk - 1) / Self.chunk * Self.chunk)
        var wanted = RangeSet(min(end, bytes.lowerBound / Self.chunk * Self.chunk)..<end)
        var first: RemoteFile.Answer?
        while true {
            let claim = state.wait { [wanted] state -> Range<Int>? in
                let missing = wanted.ranges.reduce(RangeSet<Int>()) { $0.union(state.pieces.missing($1)) }
                guard let free = missing.subtracting(state.coming).ranges.first?.prefix(Self.maxRequest)
                else {
                    return missing.isEmpty || !waits ? 0..<0 : nil
                }
                state.coming.insert(contentsOf: free)
                return free
            }
            guard !claim.isEmpty else { return first }
            defer { state.change { $0.coming.remove(contentsOf: claim) } }
            let answer = try ask(file, claim)
            guard answer.facts.hasRanges || answer.bytes.contains(claim.lowerBound) else {
                throw file.lacksRanges
            }
            state.withLock { $0.facts = answer.facts }
            guard answer.facts.size == size, !answer.data.isEmpty else { throw .changed(file.address) }
            keep(answer, file)
            wanted.remove(contentsOf: answer.bytes)
            if answer.bytes.contains(bytes.lowerBound) { first = answer }
        }
    }

    /// Fills `target` with bytes that the file has.
    ///
    /// - Parameter reach: gets what is missing, and may add to it.
    func read(
        into target: UnsafeMutableRawBufferPointer, at offset: Int, of file: RemoteFile,
        reach: (Range<Int>) -> Range<Int> = { $0 }
    ) throws(RasterError) {
        var done = 0
        while done < target.count {
            guard try offset + target.count <= facts(file).size else { throw .changed(file.address) }
            let (place, rest) = (offset + done, UnsafeMutableRawBufferPointer(rebasing: target[done...]))
            if let piece = state.withLock({ $0.pieces.piece(at: place) }) {
                let part = UnsafeMutableRawBufferPointer(
                    rebasing: rest.prefix(piece.bytes.upperBound - place))
                if piece.read(into: part, at: place) {
                    done += part.count
                } else {
                    piece.remove()
                    state.withLock { $0.pieces.remove(piece) }
                }
            } else if let answer = try fetch(
                reach(place..<place + min(rest.count, Self.maxRequest)), of: file)
            {
                done += answer.data.dropFirst(place - answer.offset).copy(to: rest)
            }
        }
    }
}
