import Basics
import Blobs
import Foundation
import Threads

/// Downloads and caches byte ranges of one remote file. Bytes that are cached or in flight are not requested
/// again.
package final class Download: Sendable {
    package static let chunk = DownloadFolder.chunk
    /// The maximum size of a request in bytes.
    static let maxRequest = 8 << 20

    private struct State {
        /// The file's metadata from the latest response.
        var metadata: RemoteFile.FileMetadata?
        /// The authorisations that the server has accepted. Only these get cached bytes.
        var accepted: Set<Int> = []
        var isOpening = false
        /// The last failure is cached briefly, because GDAL tries a file several times before it gives up.
        var failure: (file: RemoteFile, error: RasterError, until: ContinuousClock.Instant)?
        var pieces = PieceMap()
        var inFlight = RangeSet<Int>()
        /// Is set when the next request ends.
        var nextEnd: StopSignal?
        /// The bytes that were fetched, unlike those that an earlier job has left in the cache.
        var received = RangeSet<Int>()
        var location: String?
    }

    /// The file's name in the disk cache and on other nodes.
    let address: String
    let began = ContinuousClock.now
    private let state = Monitor(State())
    private let folder: DownloadFolder?
    /// The downloaded byte ranges that an earlier job has left in memory.
    private let inherited: [DownloadedPiece]
    /// Replaces the version if the server reports none, so that no other job reuses these pieces.
    private let nonce = UUID().uuidString

    init(of address: String, in folder: DownloadFolder?, after former: Download? = nil) {
        self.address = address
        self.folder = folder
        inherited = (former?.pieces ?? []).filter { $0.stored == nil && !$0.isGone }
    }

    private var pieces: [DownloadedPiece] {
        state.withLock { $0.metadata == nil ? inherited : $0.pieces.parts.map(\.piece) }
    }

    /// The file's metadata, or nil before the first response.
    var cachedMetadata: RemoteFile.FileMetadata? { state.withLock { $0.metadata } }

    /// The file's metadata and the bytes that were fetched, or nil before the first response.
    var received: (metadata: RemoteFile.FileMetadata, bytes: RangeSet<Int>)? {
        state.withLock { state in state.metadata.map { ($0, state.received) } }
    }

    /// Records that a listing has shown this path to be a folder.
    func noteFolder() { state.change { $0.metadata = $0.metadata ?? .folder } }

    func has(_ bytes: Range<Int>) -> Bool { state.withLock { $0.pieces.missing(bytes).isEmpty } }

    /// Returns a signal that is set when a request ends, or nil if none of these bytes are in flight.
    func endOfRequest(for bytes: Range<Int>) -> StopSignal? {
        state.withLock { state in
            guard !state.inFlight.isDisjoint(RangeSet(bytes)) else { return nil }
            state.nextEnd = state.nextEnd ?? StopSignal()
            return state.nextEnd
        }
    }

    /// Deletes all pieces, for when the server may have sent corrupt data.
    func discard() {
        SharedDownloads.exclude(address)
        for piece in pieces { piece.remove() }
    }

    /// Runs an operation on the cache's folder, so that a hung disk is not taken for a silent server.
    private func onDisk<Value>(_ body: () -> Value) -> Value {
        guard let folder else { return body() }
        return Waits.reading(folder.store, body)
    }

    // MARK: Opening

    /// Returns the file's metadata. Only the first caller with each authorisation sends a request.
    ///
    /// - Parameters:
    ///   - count: the number of leading bytes to fetch with that request.
    ///   - isAhead: whether this is a prefetch. A missing file is then remembered longer, for the later read.
    func metadata(_ file: RemoteFile, fetching count: Int = chunk, isAhead: Bool = false) throws(RasterError)
        -> RemoteFile.FileMetadata
    {
        if let peer = file.peer { return peer.metadata }
        let authorisation = file.authorisation
        let found = state.waitUnlessStopped { state -> Result<RemoteFile.FileMetadata?, RasterError>? in
            if let known = state.metadata, known.isFolder || state.accepted.contains(authorisation) {
                return .success(known)
            }
            guard !state.isOpening else { return nil }
            if let last = state.failure, last.file.path == file.path, last.file.access == file.access,
                last.until > .now
            {
                return .failure(last.error)
            }
            state.isOpening = true
            return .success(nil)
        }
        guard let found else { throw file.cancelled }
        if let known = try found.get() { return known }
        do {
            let known =
                cachedMetadata == nil
                ? try open(file, count) : try request(file, 0..<1, isFirst: true).metadata
            return state.change {
                $0.metadata = $0.metadata ?? known
                $0.accepted.insert(authorisation)
                $0.isOpening = false
                return $0.metadata ?? known
            }
        } catch {
            let until = ContinuousClock.now + .seconds(isAhead && error.failure == .absent ? 60 : 1)
            state.change {
                $0.failure = Inquiry.isStopped ? nil : (file, error, until)
                $0.isOpening = false
            }
            throw error
        }
    }

    /// Sends the first request. Cached pieces are reused if the server still grants access, and the version
    /// and the first bytes match.
    private func open(_ file: RemoteFile, _ count: Int) throws(RasterError) -> RemoteFile.FileMetadata {
        let cachedPieces =
            inherited + (onDisk { folder?.pieces(of: file.address) } ?? []).map(DownloadedPiece.init)
        let leadingPieces = cachedPieces.filter { $0.bytes.lowerBound == 0 }
        // If the start of the file is cached, a few bytes (at most 512) are enough to compare it.
        let answer = try request(
            file, 0..<(leadingPieces.first.map { min(512, $0.bytes.count / 64 + 1) } ?? count))
        let version = version(answer.metadata, file)
        let hasChanged = leadingPieces.contains { piece in
            var start = Data(count: min(piece.bytes.count, answer.data.count))
            return piece.version == version
                && start.withUnsafeMutableBytes { start in onDisk { piece.read(into: start, at: 0) } }
                && !answer.data.starts(with: start)
        }
        for piece in cachedPieces.sorted(by: { $0.bytes.lowerBound < $1.bytes.lowerBound })
        where piece.version == version {
            if hasChanged { piece.remove() } else { state.withLock { $0.pieces.add(piece) } }
        }
        if leadingPieces.isEmpty || answer.data.count > 512 { cache(answer, file) }
        return answer.metadata
    }

    private func version(_ metadata: RemoteFile.FileMetadata, _ file: RemoteFile) -> String {
        DownloadFolder.name(of: file.address, version: metadata.version ?? nonce)
    }

    // MARK: Fetching

    /// - Parameter isFirst: whether to ignore what the server has granted to other requests, such as a
    ///   redirect.
    private func request(_ file: RemoteFile, _ bytes: Range<Int>, isFirst: Bool = false) throws(RasterError)
        -> RemoteFile.RangeResponse
    {
        if let peer = file.peer { return try peer.range(bytes) }
        guard var web = WebFetch(file) else {
            return try BucketFetch(file).range(bytes, known: isFirst ? nil : cachedMetadata)
        }
        if !isFirst { (web.location, web.wasServed) = state.withLock { ($0.location, $0.metadata != nil) } }
        let answer = try web.range(bytes)
        state.withLock { $0.location = answer.location }
        return answer
    }

    /// Caches a response under the version that it reports. `SourceFile.isReplaced` checks that version.
    private func cache(_ answer: RemoteFile.RangeResponse, _ file: RemoteFile) {
        guard !answer.data.isEmpty, !answer.metadata.isFolder, !has(answer.bytes) else { return }
        let version = version(answer.metadata, file)
        let piece =
            onDisk { folder?.write(answer.data, at: answer.offset, of: file.address, version: version) }.map(
                DownloadedPiece.init)
            ?? DownloadedPiece(answer.data, at: answer.offset, version: version)
        state.withLock {
            $0.pieces.add(piece)
            $0.received.insert(contentsOf: answer.bytes)
        }
    }

    /// Fetches the chunks of `bytes` that are neither cached nor in flight.
    ///
    /// - Parameter waits: whether to wait for the chunks in flight, too.
    /// - Returns: the response that holds the start of `bytes`, if this call has fetched it.
    @discardableResult
    func fetch(_ bytes: Range<Int>, of file: RemoteFile, waits: Bool = true) throws(RasterError) -> RemoteFile
        .RangeResponse?
    {
        let metadata = try metadata(file)
        let size = metadata.size
        let end = min(size, (min(size, bytes.upperBound) + Self.chunk - 1) / Self.chunk * Self.chunk)
        var wanted = RangeSet(min(end, bytes.lowerBound / Self.chunk * Self.chunk)..<end)
        var first: RemoteFile.RangeResponse?
        while true {
            let claimedRange = state.waitUnlessStopped { [wanted] state -> Range<Int>? in
                let missing = wanted.ranges.reduce(RangeSet<Int>()) { $0.union(state.pieces.missing($1)) }
                guard let free = missing.subtracting(state.inFlight).ranges.first?.prefix(Self.maxRequest)
                else {
                    return missing.isEmpty || !waits ? 0..<0 : nil
                }
                state.inFlight.insert(contentsOf: free)
                return free
            }
            guard let claimedRange else { throw file.cancelled }
            guard !claimedRange.isEmpty else { return first }
            defer {
                state.change { state in
                    state.inFlight.remove(contentsOf: claimedRange)
                    return state.nextEnd.take()
                }?.set()
            }
            let answer: RemoteFile.RangeResponse
            switch SharedDownloads.firstPart(of: claimedRange, in: file, metadata, waits: waits) {
            case .atServer(let part):
                answer = try request(file, part)
                guard answer.metadata.hasRanges || answer.bytes.contains(part.lowerBound) else {
                    throw file.lacksRanges
                }
                state.withLock { $0.metadata = answer.metadata }
            case .received(let data):
                answer = RemoteFile.RangeResponse(
                    metadata: metadata, offset: claimedRange.lowerBound, data: Data(data))
            case .pending(let part):
                wanted.remove(contentsOf: part)
                continue
            }
            guard answer.metadata.size == size, !answer.data.isEmpty else { throw .changed(file.address) }
            cache(answer, file)
            wanted.remove(contentsOf: answer.bytes)
            if answer.bytes.contains(bytes.lowerBound) { first = answer }
        }
    }

    /// Fills `target` with bytes that the file has.
    ///
    /// - Parameter reach: may extend a missing range, to read ahead.
    func read(
        into target: UnsafeMutableRawBufferPointer, at offset: Int, of file: RemoteFile,
        reach: (Range<Int>) -> Range<Int> = { $0 }
    ) throws(RasterError) {
        var done = 0
        while done < target.count {
            guard try offset + target.count <= metadata(file).size else { throw .changed(file.address) }
            let position = offset + done
            let rest = UnsafeMutableRawBufferPointer(rebasing: target[done...])
            if let piece = state.withLock({ $0.pieces.piece(at: position) }) {
                let part = UnsafeMutableRawBufferPointer(
                    rebasing: rest.prefix(piece.bytes.upperBound - position))
                if onDisk({ piece.read(into: part, at: position) }) {
                    done += part.count
                } else {
                    piece.remove()
                    state.withLock { $0.pieces.remove(piece) }
                }
            } else if let answer = try fetch(
                reach(position..<position + min(rest.count, Self.maxRequest)), of: file)
            {
                done += answer.data.dropFirst(position - answer.offset).copy(to: rest)
            }
        }
    }
}
