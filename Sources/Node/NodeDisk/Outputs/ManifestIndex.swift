import Blobs
import Foundation
import Synchronization

/// Counts the manifests that name each file, so that a deletion need not read them all. Other nodes may
/// share the folder, so each use lists it, and reads the manifests that are new or were replaced.
final class ManifestIndex: Sendable {
    private struct Key: Hashable {
        let name: ShortHex
        let inode: ino_t
    }

    private struct Counts {
        var files: [Key: [ShortHex]] = [:]
        var users: [ShortHex: Int] = [:]

        mutating func add(_ key: Key, naming digests: [ShortHex]) {
            remove(key)
            files[key] = digests
            for digest in digests { users[digest, default: 0] += 1 }
        }

        mutating func remove(_ key: Key) {
            for digest in files.removeValue(forKey: key) ?? [] {
                users[digest] = users[digest].flatMap { $0 > 1 ? $0 - 1 : nil }
            }
        }
    }

    private let counts = Mutex(Counts())

    /// Returns those of the files that only the `leaving` manifests name. The caller must hold the folder's
    /// lock before it acts on the answer.
    ///
    /// - Parameter isStopped: ends the reading early, with a `CancellationError`.
    /// - Throws: an error if a manifest cannot be read, since it may name any file.
    func unshared(
        _ files: Set<ContentHash>, besides leaving: Set<ContentHash>, in store: OutputStore,
        isStopped: () -> Bool = { false }
    ) throws -> [ContentHash] {
        let (folder, skipped) = ("\(store.folder)/manifests", Set(leaving.map(ShortHex.init)))
        return try counts.withLock { counts in
            var present: [Key] = []
            try store.forEachEntry(of: folder, nameLength: ShortHex.digitsOfDigest + 5) { name, inode in
                guard strcmp(name + ShortHex.digitsOfDigest, ".json") == 0 else { return }
                let key = Key(name: ShortHex(at: name), inode: inode)
                if skipped.contains(key.name),
                    ContentHash(hexadecimal: String(cString: name).dropLast(5)).map(leaving.contains) == true
                {
                    return counts.remove(key)
                }
                guard counts.files[key] == nil else { return present.append(key) }
                if isStopped() { throw CancellationError() }
                let path = "\(folder)/\(String(cString: name))"
                guard let bytes = FileManager.default.contents(atPath: path) else {
                    throw store.failure(path)
                }
                // A manifest that is still being copied into the folder has to be read again.
                let known = bytes.last == UInt8(ascii: "}") ? key : Key(name: key.name, inode: ~inode)
                counts.add(known, naming: bytes.withUnsafeBytes(Self.quotedDigests))
                present.append(known)
            }
            if counts.files.count != present.count {
                for key in Set(counts.files.keys).subtracting(present) { counts.remove(key) }
            }
            return files.filter { counts.users[ShortHex($0)] == nil }
        }
    }

    /// Returns all that stands between quotes and is as long as a digest. Decoding would take far longer.
    private static func quotedDigests(in json: UnsafeRawBufferPointer) -> [ShortHex] {
        guard var start = json.baseAddress else { return [] }
        let end = start + json.count
        var digests: [ShortHex] = []
        while let quote = UnsafeRawPointer(memchr(start, Int32(UInt8(ascii: "\"")), end - start)) {
            if quote - start == ShortHex.digitsOfDigest { digests.append(ShortHex(at: start)) }
            start = quote + 1
        }
        return digests
    }
}
