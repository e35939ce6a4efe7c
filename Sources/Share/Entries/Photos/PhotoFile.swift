/// A photo that tells nothing but its picture.
public struct CleanPhoto: Equatable, Sendable {
    public var bytes: [UInt8]
    /// `image/jpeg` or `image/png`.
    public var type: String
    /// Pixels as the photo is shown, upright.
    public var width: Int
    public var height: Int
    /// Where it was taken, when it keeps that.
    public var place: Entry.Position?
}

/// Takes place, device, time and all other metadata out of photos without decoding them.
///
/// Which side is up stays, and so does the colour profile.
public enum PhotoFile {
    /// The photo without its metadata, nor what stands behind its end.
    ///
    /// - Parameter keepingPlace: leaves in it where and when it was taken.
    /// - Throws: `EntryError` for damaged photos and other files.
    public static func cleaned(_ bytes: [UInt8], keepingPlace: Bool) throws -> CleanPhoto {
        if bytes.starts(with: [0xFF, 0xD8]) {
            var photo = JpegPhoto(bytes)
            return try photo.cleaned(keepingPlace: keepingPlace)
        }
        if bytes.starts(with: PngPhoto.signature) {
            var photo = PngPhoto(bytes)
            return try photo.cleaned(keepingPlace: keepingPlace)
        }
        let isApple = bytes.dropFirst(4).starts(with: "ftyp".utf8)
        throw EntryError(
            isApple
                ? "The photo is in HEIC or AVIF format; save it as JPEG."
                : "The file is not a JPEG or PNG photo; save it as JPEG.")
    }

    static func damaged(_ reason: String) -> EntryError {
        EntryError("The photo is damaged: \(reason). Copy it from the camera again.")
    }
}
