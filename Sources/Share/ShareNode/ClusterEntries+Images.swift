import Basics
public import Blobs
public import Entries
import Foundation
import MapTiles
import Synchronization

// Turns uploaded images into the photos and overlays of map entries, and makes their thumbnails.

extension ClusterEntries {
    /// The maximum width and height of a thumbnail, in pixels.
    private static let thumbnailSide = 320
    private static let maxPhotos = 50
    /// The maximum size of a photo in bytes, because its metadata is stripped in memory.
    private static let photoLimit = 100_000_000

    /// Builds an entry from a draft, reusing the images that it already has and processing new uploads.
    ///
    /// - Throws: `EntryRefusal`, `EntryError` or `RasterError`.
    func entry(_ draft: EntryDraft, id: UUID) throws -> Entry {
        guard draft.photos.count <= Self.maxPhotos else {
            throw EntryRefusal("an entry can have at most \(Self.maxPhotos) photos; split it in two")
        }
        var draft = draft
        let former = state.withLock { $0.index.visibleVersions(id).compactMap(\.record.entry) }
        var overlay: Entry.Overlay?
        if let attached = draft.overlay {
            let existing = former.first { $0.overlay?.file.digest == attached.digest }
            if let existing, draft.corners == nil {
                overlay = existing.overlay
                draft.shape = existing.shape
            } else {
                let (made, area) = try self.overlay(attached, draft.corners)
                overlay = made
                draft.shape = Entry.Shape(area)
            }
        }
        var entry = draft.entry(id: id)
        entry.overlay = overlay
        for attached in draft.photos {
            var photo = former.flatMap(\.photos).first { $0.file.digest == attached.digest }
            if let name = attached.name { photo?.file.name = name }
            try entry.photos.append(photo ?? self.photo(attached, keepingPlace: draft.keepsPlace))
        }
        return entry
    }

    /// Strips the position and device metadata from an uploaded photo, and stores it.
    private func photo(_ attached: EntryDraft.Attachment, keepingPlace: Bool) throws -> Entry.Photo {
        let (path, _) = try upload(attached)
        guard let bytes = FileManager.default.contents(atPath: path), bytes.count <= Self.photoLimit else {
            throw EntryRefusal(
                "a photo can be at most \(Self.photoLimit / 1_000_000) MB; reduce its size", .tooLarge)
        }
        let clean = try PhotoFile.cleaned(Array(bytes), keepingPlace: keepingPlace)
        let digest = try files.store(clean.bytes)
        let file = Entry.File(
            digest: digest.description, size: clean.bytes.count, type: clean.type, name: attached.name ?? "")
        return Entry.Photo(file: file, width: clean.width, height: clean.height)
    }

    /// Renders an overlay for web maps, and stores the image along with the original.
    private func overlay(
        _ attached: EntryDraft.Attachment, _ corners: [Entry.Position]?
    ) throws -> (Entry.Overlay, Area) {
        let (path, type) = try upload(attached)
        let source = try UserImage(path, as: type.format)
        let map: MapImage
        if let corners {
            let area = Area(
                cornerLatitude: corners[0].latitude, longitude: corners[0].longitude,
                otherLatitude: corners[1].latitude, otherLongitude: corners[1].longitude)
            map = try MapImage(source, between: area)
        } else {
            map = try MapImage(source)
        }
        let name = attached.name ?? ""
        let digest = try keepUpload(attached.digest, at: path)
        let pngDigest = try files.store(map.png)
        var status = stat()
        guard stat(files.path(of: digest), &status) == 0 else { throw EntryJournal.failure(path) }
        return (
            Entry.Overlay(
                file: Entry.File(
                    digest: digest.description, size: Int(status.st_size), type: type.rawValue, name: name),
                image: Entry.File(
                    digest: pngDigest.description, size: map.png.count, type: "image/png", name: "map.png")),
            map.area
        )
    }

    private func upload(_ attached: EntryDraft.Attachment) throws -> (path: String, type: ImageType) {
        guard let digest = ContentHash(hexadecimal: attached.digest) else {
            throw EntryRefusal("\(attached.digest.prefix(80)) is not the checksum of an uploaded file")
        }
        let path = try fetched(digest)
        guard let type = ImageType(of: path) else {
            throw EntryRefusal("the file \(digest) is not a JPEG, PNG or GeoTIFF")
        }
        return (path, type)
    }

    /// Hard-links an upload into the entries' files, so that it can be attached again.
    private func keepUpload(_ name: String, at path: String) throws -> ContentHash {
        guard let digest = ContentHash(hexadecimal: name) else {
            preconditionFailure("invalid digest: \(name)")
        }
        guard !files.has(digest) else { return digest }
        guard link(path, files.path(of: digest)) == 0 || errno == EEXIST else {
            throw EntryJournal.failure(files.path(of: digest))
        }
        try EntryFiles.syncFolder(of: files.path(of: digest))
        return digest
    }

    // MARK: Downloads

    /// Returns a photo, an overlay or its rendered image, if a current version of an entry refers to it.
    ///
    /// - Parameter isSmall: returns a thumbnail of at most 320 pixels instead.
    /// - Returns: nil for other files. Unattached uploads are never served, since they may reveal a position.
    public func file(_ digest: ContentHash, isSmall: Bool) throws -> (path: String, file: Entry.File)? {
        guard var file = state.withLock({ $0.referencedFiles()[digest.description] }) else { return nil }
        let path = try fetched(digest)
        guard isSmall else { return (path, file) }
        let thumbnailPath = files.thumbnailPath(of: digest)
        file.type = file.type == ImageType.jpeg.rawValue ? file.type : ImageType.png.rawValue
        if access(thumbnailPath, F_OK) != 0 {
            guard let type = ImageType(of: path) else { return nil }
            let bytes = try UserImage(path, as: type.format).thumbnail(side: Self.thumbnailSide)
            let temporaryPath = files.temporaryPath()
            defer { unlink(temporaryPath) }
            guard FileManager.default.createFile(atPath: temporaryPath, contents: Data(bytes)),
                rename(temporaryPath, thumbnailPath) == 0
            else { throw EntryJournal.failure(thumbnailPath) }
        }
        return (thumbnailPath, file)
    }
}

extension ImageType {
    fileprivate var format: UserImage.Format {
        switch self {
        case .jpeg: .jpeg
        case .png: .png
        case .tiff: .geoTIFF
        }
    }
}

extension Entry.Shape {
    /// Creates the rectangle of an area. Across the antimeridian, its longitudes continue past 180°.
    fileprivate init(_ area: Area) {
        let (west, south, east, north) = (area.west, area.south, area.unwrappedEast, area.north)
        self = .area([
            [
                Entry.Position(west, south), Entry.Position(east, south), Entry.Position(east, north),
                Entry.Position(west, north), Entry.Position(west, south),
            ]
        ])
    }
}
