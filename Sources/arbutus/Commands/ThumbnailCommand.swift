import ArgumentParser
import Foundation
import Raster

/// `arbutus thumbnail`: for notebooks, which show a mosaic in a cell.
struct ThumbnailCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "thumbnail", abstract: "Writes a small copy of a picture to stdout.",
        shouldDisplay: false)

    @Argument(help: "PNG file of a mosaic.", completion: .file(extensions: ["png"]))
    var picture: String

    @Option(help: "Pixels of the longer side at most, from 16 to 2048.")
    var side = 512

    mutating func validate() throws {
        guard (16...2048).contains(side) else {
            throw ValidationError("invalid value \(side) for --side: use 16 to 2048")
        }
    }

    mutating func run() throws {
        let bytes = try UserPicture(picture, as: .png).small(side: side)
        try FileHandle.standardOutput.write(contentsOf: Data(bytes))
    }
}
