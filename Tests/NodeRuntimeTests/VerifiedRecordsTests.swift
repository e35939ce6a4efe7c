import Cluster
import Foundation
import Sodium
import TestSupport
import Testing
import Transport
import Wire

@testable import NodeRuntime

/// Tests that remembering a valid membership record lets no forged one through.
struct VerifiedRecordsTests {
    @Test func aKnownSignatureDoesNotCoverAnotherClaim() throws {
        let path = NSTemporaryDirectory() + "arbutus-key-" + UUID().uuidString
        defer { unlink(path) }
        let (identity, _) = try NodeKeyFile(path: path, machine: "m").load()
        let claims = ["10.0.0.1:7480", "10.0.0.2:7480"].map {
            AliveClaim(
                id: identity.id, start: StartID(bits: 1), version: Version(epoch: 1, incarnation: 0),
                address: Address($0), keys: [])
        }
        let signature = identity.sign(claims[0].signedBytes, purpose: .record)
        let records = claims.map {
            WireRecord.make($0, publicKey: identity.publicKey.bytes, signature: signature)
        }
        let verified = VerifiedRecords()
        expectEqual((records + records).map(verified.isSigned), [true, false, true, false])
    }
}
