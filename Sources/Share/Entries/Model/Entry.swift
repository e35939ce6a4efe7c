public import Features
public import Foundation

/// One version of a map entry: an observation or an image overlay that a user added to the map.
public struct Entry: Equatable, Sendable {
    /// Stays the same in all versions.
    public var id: UUID
    public var name: String
    public var note: String
    /// The time of the observation: a day as `2024-07-01`, or a time in UTC as `2024-07-01T09:30:00Z`.
    public var date: String?
    /// The name that the author gave.
    public var creator: String
    /// Whether the entry is shared with the team.
    public var isShared: Bool
    public var shape: Shape
    public var photos: [Photo]
    /// An image that is drawn on the map within `shape`.
    public var overlay: Overlay?

    /// Creates an entry without photos or an overlay.
    public init(
        id: UUID = UUID(), name: String, note: String = "", date: String? = nil, creator: String = "",
        isShared: Bool = false, shape: Shape
    ) {
        self.id = id
        self.name = name
        self.note = note
        self.date = date
        self.creator = creator
        self.isShared = isShared
        self.shape = shape
        photos = []
        overlay = nil
    }

    /// A geometry in degrees (WGS 84).
    public typealias Shape = FeatureShape
    /// A longitude and latitude in degrees.
    public typealias Position = Features.Position

    /// The maximum length of a name, in characters.
    public static let nameLimit = 200
    /// The maximum length of a note, in characters.
    public static let noteLimit = 10_000

    /// A file that belongs to an entry, known by its content.
    public struct File: Hashable, Sendable {
        /// The hash of its bytes (BLAKE2b-256), 64 hexadecimal digits.
        public var digest: String
        public var size: Int
        /// `image/jpeg`, `image/png`, or `image/tiff` for a GeoTIFF.
        public var type: String
        /// The file name that the user gave.
        public var name: String

        /// Creates a reference to a stored file.
        public init(digest: String, size: Int, type: String, name: String) {
            self.digest = digest
            self.size = size
            self.type = type
            self.name = name
        }
    }

    /// A photo, with its size in pixels when shown upright.
    public struct Photo: Hashable, Sendable {
        public var file: File
        public var width: Int
        public var height: Int

        /// Creates a photo from its file and its size in pixels.
        public init(file: File, width: Int, height: Int) {
            self.file = file
            self.width = width
            self.height = height
        }
    }

    /// A georeferenced image on the map.
    public struct Overlay: Hashable, Sendable {
        /// The original upload.
        public var file: File
        /// A PNG in EPSG:3857 that fills the box around `shape`, for browsers.
        public var image: File

        /// Creates an overlay from the original upload and its rendered image.
        public init(file: File, image: File) {
            self.file = file
            self.image = image
        }
    }
}
