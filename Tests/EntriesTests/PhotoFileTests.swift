import Foundation
import TestSupport
import Testing

@testable import Entries

/// Tests stripping the metadata from JPEG and PNG photos.
struct PhotoFileTests {
    private static let place = Entry.Position(-15.4395, 47.0707)

    private static func segment(_ marker: UInt8, _ content: [UInt8]) -> [UInt8] {
        [0xFF, marker, UInt8((content.count + 2) >> 8), UInt8((content.count + 2) & 0xFF)] + content
    }

    private static func text(_ text: String) -> [UInt8] { Array(text.utf8) }

    private static let frame = segment(0xC0, [8, 0, 30, 0, 40, 1, 1, 0x11, 0])
    private static let scan = segment(0xDA, [1, 1, 0, 0, 63, 0]) + [1, 2, 0xFF, 0, 3, 0xFF, 0xD0, 4]
    private static let profile = segment(0xE2, text("ICC_PROFILE\0") + [1, 1, 9, 9])
    private static let jfif = segment(0xE0, text("JFIF\0") + [1, 1, 0, 0, 1, 0, 1, 0, 0])

    private static let table = segment(0xDB, [0, 1, 2])

    private static func joined(_ parts: [UInt8]...) -> [UInt8] { Array(parts.joined()) }

    /// Builds a JPEG of 40 × 30 pixels with the word "secret" in every kind of metadata.
    private static func jpeg(_ exif: ExifBlock) -> [UInt8] {
        let preview = segment(0xE0, text("JFIF\0") + [1, 1, 0, 0, 1, 0, 1, 1, 1, 7, 7, 7])
        let block = exif.bytes.map { segment(0xE1, joined(text("Exif\0\0"), $0, text("secret"))) } ?? []
        return joined(
            [0xFF, 0xD8], preview, block, segment(0xE1, text("http://ns.adobe.com/xap/1.0/\0secret")),
            segment(0xED, text("Photoshop 3.0\0secret")), segment(0xE2, text("MPF\0secret")), profile,
            segment(0xFE, text("secret")), table, frame, scan, [0xFF, 0xD9], text("secret film"))
    }

    private func holds(_ bytes: [UInt8], _ text: String) -> Bool {
        bytes.firstRange(of: Array(text.utf8)) != nil
    }

    @Test func aJPEGKeepsPictureProfileAndNothingElse() throws {
        var exif = ExifBlock()
        exif.place = Self.place
        let photo = try PhotoFile.cleaned(Self.jpeg(exif), keepingPlace: false)
        let clean = Self.joined(
            [0xFF, 0xD8], Self.jfif, Self.profile, Self.table, Self.frame, Self.scan, [0xFF, 0xD9])
        expectEqual(photo.bytes, clean)
        expectTrue(
            photo.type == "image/jpeg" && photo.width == 40 && photo.height == 30 && photo.place == nil)
        try expectEqual(PhotoFile.cleaned(photo.bytes, keepingPlace: true).bytes, photo.bytes)
    }

    @Test func itStaysUprightAndMayKeepItsPlace() throws {
        var exif = ExifBlock()
        (exif.orientation, exif.place) = (6, Self.place)
        let turned = try PhotoFile.cleaned(Self.jpeg(exif), keepingPlace: false)
        expectTrue(turned.width == 30 && turned.height == 40 && !holds(turned.bytes, "secret"))
        let again = try PhotoFile.cleaned(turned.bytes, keepingPlace: true)
        expectTrue(again == turned && holds(turned.bytes, "Exif"))

        exif.time = "2024:07:01 09:30:00"
        expectEqual(ExifBlock(try unwrap(exif.bytes)[...]).time, exif.time)
        #expect(!holds(try PhotoFile.cleaned(Self.jpeg(exif), keepingPlace: false).bytes, "2024"))
        let placed = try PhotoFile.cleaned(Self.jpeg(exif), keepingPlace: true)
        #expect(holds(placed.bytes, "2024:07:01 09:30:00"))
        let place = try unwrap(placed.place)
        expectTrue(abs(place.longitude + 15.4395) < 1e-7 && abs(place.latitude - 47.0707) < 1e-7)
        expectTrue(
            try PhotoFile.cleaned(placed.bytes, keepingPlace: true) == placed
                && !holds(placed.bytes, "secret"))
    }

    private static func chunk(_ type: String, _ content: [UInt8]) -> [UInt8] {
        var bytes: [UInt8] = []
        bytes.appendBigEndian(content.count, 4)
        bytes += text(type) + content
        bytes.appendBigEndian(Int(Checksum.crc((text(type) + content)[...])), 4)
        return bytes
    }

    @Test func aPNGKeepsPictureProfileAndNothingElse() throws {
        var exif = ExifBlock()
        (exif.orientation, exif.place) = (8, Self.place)
        let header = Self.chunk("IHDR", [0, 0, 0, 40, 0, 0, 0, 30, 8, 2, 0, 0, 0])
        let pixels = Self.joined(
            Self.chunk("iCCP", [9]), Self.chunk("IDAT", [1, 2, 3]), Self.chunk("IEND", []))
        let secrets = Self.joined(
            Self.chunk("tEXt", Self.text("secret")), Self.chunk("eXIf", exif.bytes ?? []))
        let photo = try PhotoFile.cleaned(
            Self.joined(PngPhoto.signature, header, secrets, pixels, Self.text("secret")), keepingPlace: false
        )
        exif = exif.orientationOnly
        let clean = Self.joined(PngPhoto.signature, header, Self.chunk("eXIf", exif.bytes ?? []), pixels)
        expectEqual(photo.bytes, clean)
        expectTrue(photo.type == "image/png" && photo.width == 30 && photo.height == 40)
        expectEqual(Checksum.crc(Self.text("123456789")[...]), 0xCBF4_3926)
    }

    @Test func damagedAndOtherFilesEndInAnError() {
        let whole = Self.jpeg(ExifBlock())
        let end = whole.count - 13
        for count in stride(from: 2, to: end, by: 3) {
            #expect(throws: EntryError.self) {
                try PhotoFile.cleaned(Array(whole[..<count]), keepingPlace: true)
            }
        }
        func reason(_ bytes: [UInt8]) -> String {
            do { return "\(try PhotoFile.cleaned(bytes, keepingPlace: false))" } catch { return "\(error)" }
        }
        expectEqual(
            reason([0, 0, 0, 24] + Self.text("ftypheic")),
            "The photo is in HEIC or AVIF format; save it as JPEG.")
        #expect(reason(Self.text("GIF89a")).contains("not a JPEG or PNG"))
        let png = PngPhoto.signature + Self.chunk("IHDR", [0, 0, 0, 1, 0, 0, 0, 1, 8, 2, 0, 0, 0])
        var wrong = Self.joined(png, Self.chunk("IDAT", [1, 2, 3]), Self.chunk("IEND", []))
        wrong[png.count + 9] ^= 1
        #expect(reason(wrong).contains("the checksum of its IDAT chunk is wrong"))
        #expect(reason(png).contains("it ends too early"))
    }
}
