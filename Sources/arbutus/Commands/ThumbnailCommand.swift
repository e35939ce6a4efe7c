import ArgumentParser
import Foundation
import MapTiles

/// `arbutus thumbnail` writes a downscaled copy of a PNG to stdout. Notebooks use it to preview a mosaic.
struct ThumbnailCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thumbnail", abstract: "Writes a thumbnail of an image to stdout.",
        shouldDisplay: false)

    @Argument(help: "PNG file of a mosaic.", completion: .file(extensions: ["png"]))
    var picture: String

    @Option(help: "Maximum length of the longer side in pixels, from 16 to 2048.")
    var side = 512

    mutating func validate() throws {
        guard (16...2048).contains(side) else {
            throw ValidationError("invalid value \(side) for --side: use 16 to 2048")
        }
    }

    mutating func run() throws {
        let bytes = try UserImage(picture, as: .png).thumbnail(side: side)
        try FileHandle.standardOutput.write(contentsOf: Data(bytes))
    }
}
