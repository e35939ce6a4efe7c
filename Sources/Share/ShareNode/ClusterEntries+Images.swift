public import Blobs
import Engine
public import Entries
import Foundation
import Mosaic
import NodeRuntime
import Raster
import Synchronization

// What becomes of uploads that entries take.

extension ClusterEntries {
    /// Sides of small pictures, in pixels.
    private static let smallSide = 320
    /// Photos of an entry at most.
    private static let maxPhotos = 50
    /// Bytes of a photo at most: it is cleaned in memory.
    private static let photoLimit = 100_000_000

    /// Puts the pictures of a draft into an entry: those that it has already as they are, and uploads.
    ///
    /// - Throws: `EntryRefusal`, `EntryError` or `RasterError` as a sentence.
    func entry(_ draft: EntryDraft, id: UUID) throws -> Entry {
        guard draft.photos.count <= Self.maxPhotos else {
            throw EntryRefusal("an entry can have at most \(Self.maxPhotos) photos; split it in two")
        }
        var draft = draft
        let former = state.withLock { $0.shelf.shown(id).compactMap(\.record.entry) }
        var overlay: Entry.Overlay?
        if let attached = draft.overlay {
            let standing = former.first { $0.overlay?.file.digest == attached.digest }
            if let standing, draft.corners == nil {
                (overlay, draft.shape) = (standing.overlay, standing.shape)
            } else {
                let (made, area) = try self.overlay(attached, draft.corners)
                (overlay, draft.shape) = (made, Entry.Shape(area))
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

    /// Takes place and device out of an uploaded photo.
    private func photo(_ attached: EntryDraft.Attachment, keepingPlace: Bool) throws -> Entry.Photo {
        let (path, _) = try upload(attached)
        guard let bytes = FileManager.default.contents(atPath: path), bytes.count <= Self.photoLimit else {
            throw EntryRefusal(
                "a photo can have at most \(Self.photoLimit / 1_000_000) MB; reduce it", .tooLarge)
        }
        let clean = try PhotoFile.cleaned(Array(bytes), keepingPlace: keepingPlace)
        let digest = try files.keep(clean.bytes)
        let file = Entry.File(
            digest: digest.description, size: clean.bytes.count, type: clean.type, name: attached.name ?? "")
        return Entry.Photo(file: file, width: clean.width, height: clean.height)
    }

    /// Makes the picture for browsers, and keeps it beside the file.
    private func overlay(
        _ attached: EntryDraft.Attachment, _ corners: [Entry.Position]?
    ) throws -> (Entry.Overlay, Area) {
        let (path, type) = try upload(attached)
        let source = try UserPicture(path, as: type.format)
        let map: MapPicture
        if let corners {
            let area = Area(
                cornerLatitude: corners[0].latitude, longitude: corners[0].longitude,
                otherLatitude: corners[1].latitude, otherLongitude: corners[1].longitude)
            map = try MapPicture(source, between: area)
        } else {
            map = try MapPicture(source)
        }
        let name = attached.name ?? ""
        let digest = try keepUpload(attached.digest, at: path)
        let picture = try files.keep(map.png)
        var facts = stat()
        guard stat(files.path(of: digest), &facts) == 0 else { throw EntryJournal.failure(path) }
        return (
            Entry.Overlay(
                file: Entry.File(
                    digest: digest.description, size: Int(facts.st_size), type: type.rawValue, name: name),
                picture: Entry.File(
                    digest: picture.description, size: map.png.count, type: "image/png", name: "map.png")),
            map.area
        )
    }

    private func upload(_ attached: EntryDraft.Attachment) throws -> (path: String, type: PictureType) {
        guard let digest = ContentHash(hexadecimal: attached.digest) else {
            throw EntryRefusal("\(attached.digest.prefix(80)) is not the digest of an upload")
        }
        let path = try fetched(digest)
        guard let type = PictureType(of: path) else {
            throw EntryRefusal("the file \(digest) is not a JPEG, PNG or GeoTIFF")
        }
        return (path, type)
    }

    /// Has the bytes of an upload among the files of entries; it may be attached once more.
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

    // MARK: Files for people

    /// A photo, an overlay or its picture, when a current version of an entry has it.
    ///
    /// - Parameter isSmall: a picture of at most 320 pixels instead.
    /// - Returns: nil when no entry has it. What was uploaded and not attached is shown to nobody: it may
    ///   tell where a photo was taken.
    public func file(_ digest: ContentHash, isSmall: Bool) throws -> (path: String, file: Entry.File)? {
        guard var file = state.withLock({ $0.named()[digest.description] }) else { return nil }
        let path = try fetched(digest)
        guard isSmall else { return (path, file) }
        let small = files.smallPath(of: digest)
        file.type = file.type == PictureType.jpeg.rawValue ? file.type : PictureType.png.rawValue
        if access(small, F_OK) != 0 {
            guard let type = PictureType(of: path) else { return nil }
            let bytes = try UserPicture(path, as: type.format).small(side: Self.smallSide)
            let part = files.workPath()
            defer { unlink(part) }
            guard FileManager.default.createFile(atPath: part, contents: Data(bytes)),
                rename(part, small) == 0
            else { throw EntryJournal.failure(small) }
        }
        return (small, file)
    }
}

extension PictureType {
    fileprivate var format: UserPicture.Format {
        switch self {
        case .jpeg: .jpeg
        case .png: .png
        case .tiff: .geoTIFF
        }
    }
}

extension Entry.Shape {
    /// The rectangle of an area; across the 180° meridian it goes on beyond it.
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
