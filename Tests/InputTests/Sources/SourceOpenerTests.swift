import Foundation
import Requests
import Synchronization
import TestSupport
import Testing

@testable import Files
@testable import Formats

/// Tests mapping a source file's stable address to the path that opens it, on a peer or with a signed URL.
struct SourceOpenerTests {
    private let disk = PeerDisk(node: "5f1c", source: 3)

    @Test(arguments: [
        ("/data/B04.jp2", "/vsipeer/5f1c@3/data/B04.jp2"),
        ("/vsizip//data/x.zip/B04.jp2", "/vsizip//vsipeer/5f1c@3/data/x.zip/B04.jp2"),
        (
            "SENTINEL2_L2A:/data/MTD_MSIL2A.xml:10m:EPSG_32633",
            "SENTINEL2_L2A:/vsipeer/5f1c@3/data/MTD_MSIL2A.xml:10m:EPSG_32633"
        ),
    ])
    func aFileOfAPeerKeepsItsAddress(_ address: String, _ path: String) {
        let access = SourceLocations(disks: [address: disk]).access(
            to: SourceFile(address: address), insteadOf: nil)
        expectTrue(access.address == address && access.path == path)
    }

    @Test(arguments: [
        ("/vsicurl/https://h/a.tif?sig=1", "/vsicurl/https://h/a.tif"),
        ("/vsicurl/https://h/get?id=5&sig=1", "/vsicurl/https://h/get?id=5"),
        ("NETCDF:\"/vsicurl/https://h/a.nc?sig=1\":red", "NETCDF:\"/vsicurl/https://h/a.nc\":red"),
        ("/vsizip/{/vsicurl/https://h/a.zip?sig=1}/B04.jp2", "/vsizip/{/vsicurl/https://h/a.zip}/B04.jp2"),
        ("/data/a.tif", "/data/a.tif"),
    ])
    func aSignatureIsKeptApartFromTheAddress(_ path: String, _ address: String) {
        var places = SourceLocations()
        expectEqual(places.take(path), address)
        let access = places.access(to: SourceFile(address: address), insteadOf: nil)
        expectTrue(access.address == address && access.path == path)
    }

    /// The request signs the archive's URL, but members are looked up by their own paths.
    @Test func theMembersOfASignedArchiveHaveItsSignature() {
        var places = SourceLocations()
        _ = places.take("/vsicurl/https://h/a.zip?sig=1")
        func access(_ address: String) -> SourceAccess {
            places.access(to: SourceFile(address: address), insteadOf: nil)
        }
        expectEqual(
            access("/vsizip//vsicurl/https://h/a.zip/g/B04.jp2").path,
            "/vsizip/{/vsicurl/https://h/a.zip?sig=1}/g/B04.jp2")
        expectEqual(access("/vsicurl/https://h/b.zip").way, .direct)
    }

    /// Counts how often it was asked, and signs with that number.
    private final class Signer: SourceOpener {
        let count = Mutex(0)
        let seconds: Double

        init(seconds: Double) { self.seconds = seconds }

        func access(to file: SourceFile, insteadOf former: SourceAccess?) -> SourceAccess {
            let number = count.withLock { count in
                count += 1
                return count
            }
            return SourceAccess(
                file.address, by: .signed("\(file.address)?sig=\(number)"),
                end: Date(timeIntervalSinceNow: seconds))
        }
    }

    @Test func anAccessIsAskedForOnceUntilItIsRefusedOrEnds() throws {
        let file = SourceFile(address: "/vsicurl/https://h/a.tif")
        let lasting = CachingSourceOpener(Signer(seconds: 3600))
        let first = try lasting.access(to: file)
        try expectEqual(lasting.access(to: file), first)
        let second = try lasting.access(to: file, insteadOf: first)
        #expect(second.path.hasSuffix("sig=2"))
        // Another thread is refused with the first one, too.
        try expectEqual(lasting.access(to: file, insteadOf: first), second)
        let ending = CachingSourceOpener(Signer(seconds: 30))
        _ = try ending.access(to: file)
        #expect(try ending.access(to: file).path.hasSuffix("sig=2"))
    }
}
