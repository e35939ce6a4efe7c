import CGDAL
import TestSupport
import Testing

@testable import Basics
@testable import Files

/// Tests sanitising text for messages: control characters, GDAL's wording and secrets in URLs.
struct SafeTextTests {
    @Test func textFromFilesStaysOnItsLine() {
        expectEqual("a\nb\u{1B}[31m\u{202E}c\u{2028}d".onOneLine, "a?b?[31m?c?d")
        expectEqual(String(repeating: "x", count: 400).onOneLine.count, 300)
        expectEqual("a\"b".quoted, "'a\"b'")
    }

    /// The messages come from GDAL 3.6 and 3.10.
    @Test(arguments: [
        "'a.tif' not recognized as a supported file format.",
        "'a.tif' not recognized as being in a supported file format.",
    ])
    func anUnknownFormatIsSaidInOurWords(_ words: String) {
        expectEqual(words.asReason, "not a raster that GDAL can read")
        expectEqual(ReadFailure(number: CPLErrorNum(CPLE_OpenFailed), message: words), .damaged)
    }

    @Test func lineBreaksInAMessageOfGDALAreNotShown() {
        expectEqual("Unsupported version 0.\n".asReason, "Unsupported version 0")
        expectEqual("No header.\r\nGiving up".asReason, "No header. Giving up")
    }

    @Test func aVRTWithAnUnknownDataTypeIsNotBlamedOnItsPath() {
        let remedy = ReadRemedy(
            path: "a.vrt", remedy: nil, failure: .damaged, message: "Invalid dataType = Int8")
        expectEqual(remedy.text?.hasSuffix("give the GeoTIFF that the VRT refers to"), true)
    }

    /// Messages and mosaic metadata must not leak passwords or URL signatures.
    @Test(arguments: [
        ("https://a.b/x.tif?X-Amz-Signature=S&b=1", "https://a.b/x.tif"),
        ("/vsicurl/http://me:word@a.b:80/x.tif", "/vsicurl/http://a.b:80/x.tif"),
        (
            "cannot read 'https://a.b/x.tif?sig=S': 403; see s3://c/d",
            "cannot read 'https://a.b/x.tif': 403; see s3://c/d"
        ),
        ("/data/what?.tif", "/data/what?.tif"), ("a@b.c", "a@b.c"),
    ])
    func secretsOfAddressesAreNotShown(text: String, shown: String) {
        expectEqual(text.withoutSecrets, shown)
        expectEqual(text.onOneLine, shown)
    }
}
