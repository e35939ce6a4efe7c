public import Features
public import Foundation

/// What somebody added to the map: an observation, or a picture of their own. This is one version of it.
public struct Entry: Equatable, Sendable {
    /// Stays the same in all versions.
    public var id: UUID
    public var name: String
    public var note: String
    /// When it was seen: a day as `2024-07-01`, or a time in UTC as `2024-07-01T09:30:00Z`.
    public var date: String?
    /// Who added it, as they call themselves.
    public var creator: String
    /// Others of the team see it.
    public var isShared: Bool
    public var shape: Shape
    public var photos: [Photo]
    /// A picture that lies on the map within `shape`.
    public var overlay: Overlay?

    /// An entry without pictures.
    public init(
        id: UUID = UUID(), name: String, note: String = "", date: String? = nil, creator: String = "",
        isShared: Bool = false, shape: Shape
    ) {
        (self.id, self.name, self.note, self.date) = (id, name, note, date)
        (self.creator, self.isShared, self.shape) = (creator, isShared, shape)
        (photos, overlay) = ([], nil)
    }

    /// Where it is, in degrees (WGS 84).
    public typealias Shape = FeatureShape
    /// A place in degrees.
    public typealias Position = Features.Position

    /// The most characters of a name.
    public static let nameLimit = 200
    /// The most characters of a note.
    public static let noteLimit = 10_000

    /// A file that belongs to an entry, known by its content.
    public struct File: Hashable, Sendable {
        /// The hash of its bytes (BLAKE2b-256), 64 hexadecimal digits.
        public var digest: String
        public var size: Int
        /// `image/jpeg`, `image/png`, or `image/tiff` for a GeoTIFF.
        public var type: String
        /// What its owner calls it.
        public var name: String

        /// A file.
        public init(digest: String, size: Int, type: String, name: String) {
            (self.digest, self.size, self.type, self.name) = (digest, size, type, name)
        }
    }

    /// A photo, upright, and what of it may be told.
    public struct Photo: Hashable, Sendable {
        public var file: File
        public var width: Int
        public var height: Int

        /// A photo.
        public init(file: File, width: Int, height: Int) {
            (self.file, self.width, self.height) = (file, width, height)
        }
    }

    /// A picture on the map.
    public struct Overlay: Hashable, Sendable {
        /// As its owner uploaded it.
        public var file: File
        /// A PNG in EPSG:3857 that fills the box around `shape`, for browsers.
        public var picture: File

        /// An overlay.
        public init(file: File, picture: File) { (self.file, self.picture) = (file, picture) }
    }
}
