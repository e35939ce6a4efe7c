/// A photo whose private metadata has been removed.
public struct CleanPhoto: Equatable, Sendable {
    public var bytes: [UInt8]
    /// `image/jpeg` or `image/png`.
    public var type: String
    /// The size in pixels when the photo is shown upright.
    public var width: Int
    public var height: Int
    /// The GPS position, if it was kept.
    public var place: Entry.Position?
}

/// Removes position, device, time and other metadata from photos without decoding them. The orientation and
/// the colour profile stay.
public enum PhotoFile {
    /// Returns the photo without its metadata and without data appended after the image.
    ///
    /// - Parameter keepingPlace: keeps the GPS position and the capture time.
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
        let isHEIF = bytes.dropFirst(4).starts(with: "ftyp".utf8)
        throw EntryError(
            isHEIF
                ? "The photo is in HEIC or AVIF format; save it as JPEG."
                : "The file is not a JPEG or PNG photo; save it as JPEG.")
    }

    static func damaged(_ reason: String) -> EntryError {
        EntryError("The photo is damaged: \(reason). Copy it from the camera again.")
    }
}
