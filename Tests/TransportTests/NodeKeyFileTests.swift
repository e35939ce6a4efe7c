import Foundation
import Sodium
import TestSupport
import Testing

@testable import Transport

/// Tests how the file with a node's private key is created, protected and tied to one machine.
struct NodeKeyFileTests {
    private let folder = NSTemporaryDirectory() + "arbutus-key-\(UInt64.random(in: 0 ... .max))"
    private var path: String { folder + "/node.key" }

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    private func mode() throws -> Int {
        let attributes = try FileManager.default.attributesOfItem(atPath: path)
        return (attributes[.posixPermissions] as? Int) ?? 0
    }

    @Test func aKeyIsCreatedOnceAndReadableOnlyByItsOwner() throws {
        defer { removeFolder() }
        let first = try NodeKeyFile(path: path, machine: "m1").load()
        expectEqual(first.origin, .made)
        try expectEqual(mode(), 0o600)
        let second = try NodeKeyFile(path: path, machine: "m1").load()
        expectEqual(second.origin, .kept)
        expectEqual(second.identity.id, first.identity.id)
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: folder), ["node.key"])
        #expect(try !String(contentsOfFile: path, encoding: .utf8).contains("m1"))
    }

    @Test func anotherMachineGetsAnotherKey() throws {
        defer { removeFolder() }
        let first = try NodeKeyFile(path: path, machine: "m1").load().identity.id
        let clone = try NodeKeyFile(path: path, machine: "m2").load()
        #expect(clone.identity.id != first)
        expectEqual(clone.origin, .replaced(first, keptAt: "\(path).of-\(first)"))
        #expect(clone.origin.description.contains("created on another machine"))
        try expectEqual(NodeKeyFile(path: path, machine: "").load().identity.id, clone.identity.id)
        try expectEqual(NodeKeyFile(path: "\(path).of-\(first)", machine: "m1").load().identity.id, first)
    }

    @Test func filesThatOthersReadOrThatAreDamagedAreRefused() throws {
        defer { removeFolder() }
        _ = try NodeKeyFile(path: path, machine: "m1").load()
        chmod(path, 0o644)
        let open = #expect(throws: NodeKeyFile.Failure.self) {
            try NodeKeyFile(path: path, machine: "m1").load()
        }
        expectEqual(open?.description.contains("chmod 600"), true)
        chmod(path, 0o600)
        for text in [
            "", "arbutus node key 1\nseed 12\n",
            "arbutus node key 2\nseed \(String(repeating: "0", count: 64))",
        ] {
            try text.write(toFile: path, atomically: false, encoding: .utf8)
            let failure = #expect(throws: NodeKeyFile.Failure.self) {
                try NodeKeyFile(path: path, machine: "m1").load()
            }
            expectEqual(failure?.description.contains("is damaged"), true)
        }
        let nowhere = #expect(throws: NodeKeyFile.Failure.self) {
            try NodeKeyFile(path: folder + "/none/node.key", machine: "m1").load()
        }
        expectEqual(nowhere?.description.contains("No such file"), true)
    }

    @Test func theMachineNameComesFromTheFirstNonEmptyFile() throws {
        defer { removeFolder() }
        let (empty, named) = (folder + "/empty", folder + "/named")
        try "\n".write(toFile: empty, atomically: false, encoding: .utf8)
        try "abc\n".write(toFile: named, atomically: false, encoding: .utf8)
        expectEqual(NodeKeyFile.machineName(paths: [folder + "/none", empty, named]), "abc")
        expectEqual(NodeKeyFile.machineName(paths: []), "")
    }

    @Test func signaturesHoldForTheirPurpose() {
        let identity = Fixture.identity(1)
        let signature = identity.sign([1, 2], purpose: .record)
        #expect(identity.publicKey.verifies(signature, of: [1, 2], purpose: .record))
        #expect(!identity.publicKey.verifies(signature, of: [1, 3], purpose: .record))
        #expect(!identity.publicKey.verifies(signature, of: [1, 2]))
        #expect(!Fixture.identity(2).publicKey.verifies(signature, of: [1, 2], purpose: .record))
        expectEqual(identity.publicKey.agreementKey, identity.agreementKey.publicKey)
    }

    private func removeFolder() {
        do {
            try FileManager.default.removeItem(atPath: folder)
        } catch {
            Issue.record("\(folder) is left behind: \(error)")
        }
    }
}
