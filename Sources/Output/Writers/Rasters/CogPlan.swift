import Basics
import Projection
import Requests

/// Computes the header, TIFF directories and block offsets of a COG before its first byte is written.
struct CogPlan {
    /// GDAL's "ghost area", which follows the file header and declares the layout. Other readers skip it.
    private static let ghostArea: [UInt8] = {
        let declarations = """
            LAYOUT=IFDS_BEFORE_DATA
            BLOCK_ORDER=ROW_MAJOR
            BLOCK_LEADER=SIZE_AS_UINT4
            BLOCK_TRAILER=LAST_4_BYTES_REPEATED
            KNOWN_INCOMPATIBLE_EDITION=NO
            \u{20}
            """
        let digits = String(declarations.utf8.count)
        let size = String(repeating: "0", count: 6 - digits.count) + digits
        return Array("GDAL_STRUCTURAL_METADATA_SIZE=\(size) bytes\n\(declarations)".utf8)
    }()

    /// The source of each block, by level and in row-major order. Sparse blocks are nil.
    let locations: [[BlockLocation?]]
    let big: Bool  // Whether the file is a BigTIFF.
    private let layout: CogLayout
    /// Tags of the first directory that do not depend on offsets.
    private let descriptiveTags: [TiffTag]
    private let sampleTags: [TiffTag]

    init(_ image: CogImage, locate: (Int, Int, Int) throws -> BlockLocation?) throws {
        let (columns, rows) = (image.grid.columns, image.grid.rows)
        guard min(columns, rows) >= 1, max(columns, rows) <= Int(Int32.max) else {
            throw RasterError(
                "a TIFF cannot have \(columns) x \(rows) pixels; the limit is 2147483647 pixels in width or "
                    + "height. Choose another area or `resolution`")
        }
        let layout = CogLayout(columns: columns, rows: rows)
        self.layout = layout
        sampleTags = Self.sampleTags(of: image)
        descriptiveTags = try Self.descriptiveTags(of: image)
        locations = try layout.levels.enumerated().map { number, level in
            var blocks: [BlockLocation?] = []
            blocks.reserveCapacity(level.blockCount)
            for row in 0..<level.blocksDown {
                for column in 0..<level.blocksAcross { blocks.append(try locate(number, row, column)) }
            }
            return blocks
        }
        let data = locations.joined().reduce(0) { $0 + ($1?.length ?? 0) }
        let classic = Self.directories(
            layout, locations, descriptiveTags, sampleTags, big: false, dataStart: nil)
        let head = Self.firstDirectory(big: false) + classic.reduce(0) { $0 + $1.byteCount }
        big = head + data > Int(UInt32.max)
    }

    /// The offset of the first directory: behind the file header and the ghost area, on a multiple of 8.
    private static func firstDirectory(big: Bool) -> Int {
        ((big ? 16 : 8) + ghostArea.count + 7) & ~7
    }

    /// Header, ghost area and all directories with their values.
    func header() -> [UInt8] {
        let draft = Self.directories(
            layout, locations, descriptiveTags, sampleTags, big: big, dataStart: nil)
        var bytes: [UInt8] = big ? [0x49, 0x49, 43, 0, 8, 0, 0, 0] : [0x49, 0x49, 42, 0]
        let first = Self.firstDirectory(big: big)
        bytes += big ? TiffTag.packed([UInt64(first)]) : TiffTag.packed([UInt32(first)])
        bytes += Self.ghostArea
        bytes += [UInt8](repeating: 0, count: first - bytes.count)
        let dataStart = first + draft.reduce(0) { $0 + $1.byteCount }
        let final = Self.directories(
            layout, locations, descriptiveTags, sampleTags, big: big, dataStart: dataStart)
        for (number, directory) in final.enumerated() {
            let next = number + 1 < final.count ? bytes.count + directory.byteCount : 0
            bytes += directory.bytes(at: bytes.count, next: next)
        }
        return bytes
    }

    /// The directories of all levels, full resolution first; without `dataStart` the offsets are zeros and
    /// only the sizes are right.
    private static func directories(
        _ layout: CogLayout, _ locations: [[BlockLocation?]], _ descriptiveTags: [TiffTag],
        _ sampleTags: [TiffTag],
        big: Bool, dataStart: Int?
    ) -> [TiffDirectory] {
        var next = dataStart
        let reversed = layout.levels.indices.reversed().map { number in
            var offsets: [Int] = []
            offsets.reserveCapacity(locations[number].count)
            for location in locations[number] {
                guard let location, let start = next else {
                    offsets.append(0)
                    continue
                }
                offsets.append(start + FloatBlockCoder.leader)
                next = start + location.length
            }
            let counts = locations[number].map { UInt32($0.map { $0.length - FloatBlockCoder.frame } ?? 0) }
            var tags = imageTags(layout.levels[number], isOverview: number > 0) + sampleTags
            tags.append(.offsets(324, offsets, big: big))  // TileOffsets
            tags.append(.long(325, counts))  // TileByteCounts
            return TiffDirectory(number == 0 ? tags + descriptiveTags : tags, big: big)
        }
        return reversed.reversed()
    }

    /// Returns the tags of one level: 254 subfile type, 256 and 257 size, 259 compression, 284 planar layout,
    /// 322 and 323 tile size.
    private static func imageTags(_ level: CogLayout.Level, isOverview: Bool) -> [TiffTag] {
        let side = UInt16(FloatBlockCoder.side)
        return (isOverview ? [.long(254, [1])] : []) + [
            .long(256, [UInt32(level.columns)]), .long(257, [UInt32(level.rows)]), .short(259, [8]),
            .short(284, [1]), .short(322, [side]), .short(323, [side]),
        ]
    }

    /// Returns the tags 258 bits, 262 photometric, 277 samples, 317 predictor, 339 sample format and 42113
    /// nodata, for interleaved 16-bit RGB or for one band.
    private static func sampleTags(of image: CogImage) -> [TiffTag] {
        guard !image.isTrueColour else {
            return [
                .short(258, [16, 16, 16]), .short(262, [2]), .short(277, [3]), .short(317, [2]),
                .short(339, [1, 1, 1]), .ascii(42113, "0"),
            ]
        }
        let sample = image.storage?.sample ?? .float32
        let format: UInt16 = sample == .float32 ? 3 : sample == .int16 ? 2 : 1
        let nodata = image.storage.map { "\($0.nodata)" } ?? "nan"
        return [
            .short(258, [UInt16(8 * sample.bytes)]), .short(262, [1]), .short(277, [1]),
            .short(317, [sample.isInteger ? 2 : 3]), .short(339, [format]), .ascii(42113, nodata),
        ]
    }

    /// Returns the tags for georeferencing (33550 ModelPixelScale, 33922 ModelTiepoint, GeoKeys), time (306)
    /// and metadata (42112).
    private static func descriptiveTags(of image: CogImage) throws -> [TiffTag] {
        let grid = image.grid
        return try [
            .double(33550, [grid.pixelWidth, grid.pixelHeight, 0]),
            .double(33922, [0, 0, 0, grid.originX, grid.originY, 0]),
            .ascii(42112, image.metadataXML),
        ] + (image.tiffTime.map { [.ascii(306, $0)] } ?? []) + GeoKeys.tags(for: grid.crs)
    }
}
