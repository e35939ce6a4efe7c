import Cluster
import SwiftProtobuf

#if canImport(FoundationEssentials)
    internal import FoundationEssentials
#else
    internal import Foundation
#endif

/// Encodes and decodes the requests and replies that precede a bulk transfer between nodes.
public enum WireBulk {
    /// Encodes a request.
    public static func encode(_ request: BulkRequest) -> [UInt8] { Field.write(proto(request)) }

    private static func proto(_ request: BulkRequest) -> ProtoBulkRequest {
        var proto = ProtoBulkRequest()
        switch request {
        case .rest(let item, let offset):
            proto = self.proto(item)
            proto.offset = UInt64(clamping: offset)
            return proto
        case .part(let item, let offset, let count):
            proto = self.proto(item)
            (proto.offset, proto.length) = (UInt64(clamping: offset), UInt64(clamping: count))
            return proto
        case .patient(let request):
            proto = self.proto(request)
            proto.patient = true
        case .cancel, .content, .result, .manifest, .output, .sceneStatus, .sceneRange, .sceneFolder,
            .instruction, .question, .sample, .portTest:
            proto.asks = asks(request)
        }
        return proto
    }

    /// Returns the `oneof` case that names the requested item or query.
    private static func asks(_ request: BulkRequest) -> ProtoBulkRequest.OneOf_Asks? {
        switch request {
        case .content(let digest): .content(Data(digest))
        case .result(let key): .result(Data(key))
        case .manifest(let digest): .manifest(Data(digest))
        case .output(let digest): .output(Data(digest))
        case .sceneStatus(let path): .sceneStatus(path)
        case .sceneRange(let path, let version, let offset, let count):
            .sceneRange(
                .with {
                    $0.path = path
                    $0.version = version
                    $0.offset = UInt64(clamping: offset)
                    $0.count = UInt32(clamping: count)
                })
        case .sceneFolder(let path): .sceneFolder(path)
        case .instruction(let instruction): .instruction(ProtoInstruction(instruction))
        case .question(let question): .question(question.proto)
        case .sample(let count): .sample(UInt32(clamping: count))
        case .portTest(let address): .portTest(address.text)
        case .cancel: .cancel(true)
        case .rest, .part, .patient: nil
        }
    }

    /// Reads a request.
    public static func request(_ bytes: [UInt8]) throws(WireError) -> BulkRequest {
        let proto = try Field.read(ProtoBulkRequest.self, bytes, "bulk request")
        let request = try request(proto)
        if proto.patient { return .patient(request) }
        guard proto.offset > 0 || proto.length > 0, request.isItem else { return request }
        let offset = try Field.int(proto.offset, "offset")
        guard proto.length > 0 else { return .rest(of: request, from: offset) }
        return .part(of: request, from: offset, count: try Field.int(proto.length, "length"))
    }

    private static func request(_ proto: ProtoBulkRequest) throws(WireError) -> BulkRequest {
        switch try Field.requiredCase(proto.asks, "bulk request") {
        case .content(let digest): return .content(try Field.digest(digest, "content"))
        case .blob: throw .unknown("request for a blob without its header")
        case .result(let key): return .result(key: try Field.digest(key, "result"))
        case .manifest(let digest): return .manifest(try Field.digest(digest, "manifest"))
        case .output(let digest): return .output(try Field.digest(digest, "output"))
        case .sceneStatus(let path): return .sceneStatus(path: try self.path(path))
        case .sceneRange(let range):
            let offset = try Field.int(range.offset, "sceneRange.offset")
            let count = Int(range.count)
            guard (1...BulkRequest.rangeLimit).contains(count), offset <= Int.max - count else {
                throw .refused("sceneRange", "\(count) bytes at \(offset)")
            }
            return .sceneRange(
                path: try path(range.path), version: range.version, offset: offset, count: count)
        case .sceneFolder(let path): return .sceneFolder(path: try self.path(path))
        case .instruction(let proto): return .instruction(try proto.instruction())
        case .question(let question): return .question(try PeerQuestion(question))
        case .sample(let count):
            try Field.checkCount(Int(count), most: BulkRequest.sampleLimit, "sample")
            return .sample(count: Int(count))
        case .cancel: return .cancel
        case .portTest(let text): return .portTest(Address(try Field.text(text, most: 255, "portTest")))
        }
    }

    /// Encodes a reply. A folder listing is truncated to `BulkReply.entryLimit` entries.
    public static func encode(_ reply: BulkReply) -> [UInt8] {
        var proto = ProtoBulkReply()
        proto.says =
            switch reply {
            case .follows(let length), .restFollows(let length, _): .length(UInt64(clamping: length))
            case .absent: .absent(true)
            case .progress(let json): .progress(Data(json))
            case .refused(let reason): .refused(reason.truncatedForWire)
            case .status(let status):
                .status(
                    .with {
                        $0.folder = status.isFolder
                        $0.size = UInt64(clamping: status.size)
                        $0.modifiedNanoseconds = status.modified
                        $0.version = status.version
                    })
            case .folder(let entries, let isWhole):
                .folder(
                    .with {
                        $0.entries = entries.prefix(BulkReply.entryLimit).map { entry in
                            .with {
                                $0.name = entry.name
                                $0.folder = entry.isFolder
                            }
                        }
                        $0.more = !isWhole || entries.count > BulkReply.entryLimit
                    })
            }
        if case .restFollows(_, let offset) = reply { proto.offset = UInt64(clamping: offset) }
        return Field.write(proto)
    }

    /// Reads a reply.
    public static func reply(_ bytes: [UInt8]) throws(WireError) -> BulkReply {
        let proto = try Field.read(ProtoBulkReply.self, bytes, "bulk reply")
        switch try Field.requiredCase(proto.says, "bulk reply") {
        case .length(let length):
            let length = try Field.int(length, "length")
            let offset = try Field.int(proto.offset, "offset")
            guard offset <= Int.max - length else { throw .refused("length", "\(length) bytes at \(offset)") }
            return offset > 0 ? .restFollows(length: length, from: offset) : .follows(length: length)
        case .absent: return .absent
        case .progress(let json): return .progress(Array(json))
        case .refused(let reason):
            return .refused(reason: try Field.text(reason, most: WireLimit.textBytes, "refused"))
        case .status(let status):
            return .status(
                SceneStatus(
                    isFolder: status.folder, size: try Field.int(status.size, "status.size"),
                    modified: status.modifiedNanoseconds, version: status.version))
        case .folder(let folder):
            try Field.checkCount(folder.entries.count, most: BulkReply.entryLimit, "folder.entries")
            var entries: [SceneEntry] = []
            for entry in folder.entries {
                entries.append(SceneEntry(name: try name(entry.name), isFolder: entry.folder))
            }
            return .folder(entries, isWhole: !folder.more)
        }
    }

    /// Returns why a path is invalid in a request, or nil if it is valid.
    public static func flaw(ofPath path: String) -> String? {
        do { _ = try Self.path(path) } catch {
            return path.utf8.count > BulkRequest.pathLimit ? "it is too long" : "it contains `..`"
        }
        return nil
    }

    /// Validates a path, which must not contain `..`. The provider checks symbolic links and scene roots.
    private static func path(_ path: String) throws(WireError) -> String {
        if path.isEmpty { throw .missing("path") }
        let text = try Field.text(path, most: BulkRequest.pathLimit, "path")
        guard !text.utf8.contains(0) else { throw .refused("path", "it contains a zero byte") }
        guard
            !text.utf8.split(separator: UInt8(ascii: "/")).contains(where: { Array($0) == Array("..".utf8) })
        else { throw .refused("path", "it leads to a parent folder") }
        return text
    }

    /// Validates one component of a path.
    private static func name(_ name: String) throws(WireError) -> String {
        if name.isEmpty { throw .missing("folder.name") }
        let text = try Field.text(name, most: 255, "folder.name")
        guard !text.utf8.contains(0), !text.utf8.contains(UInt8(ascii: "/")), text != ".", text != ".." else {
            throw .refused("folder.name", "it is not a file name")
        }
        return text
    }
}
