public import ArgumentParser
import Foundation
import Platform
public import Sample
import Threads

/// `arbutus sample` writes synthetic Sentinel-2 granules for demonstrations and benchmarks.
struct SampleCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "sample",
        abstract: "Creates realistic synthetic Sentinel-2 granules for demonstrations and benchmarks.",
        discussion: """
            The sample has two neighbouring tiles, acquired alternately every five days, with mountains, \
            rivers, fields, towns, snow, clouds with shadows, and the edge of a swath. The bands are B02 \
            B03 B04 B08 (10 m) and B11 B12 SCL (20 m), at Level 2A and baseline 05.10 with an offset of \
            -1000. Each granule's labels.json lists the true fractions of its classes. The same options \
            always give the same files.
            """)

    @Option(
        name: .shortAndLong,
        help: ArgumentHelp("Output folder; each granule gets its own subfolder.", valueName: "dir"),
        completion: .directory)
    var out: String

    @Option(
        help:
            "Width and height of a granule in pixels of 10 m: an even number from 64 to 10980 (a full tile).")
    var size = 1098

    @Option(help: "Random seed for terrain and weather.")
    var seed: UInt32 = 1

    @Option(
        help:
            "cog: GeoTIFF bands with a STAC item, as on Earth Search; safe: JPEG 2000 products, as from ESA.")
    var format = SampleFormat.cog

    @Option(help: "Number of acquisitions, 1 to 12; the two tiles alternate.")
    var granules = 2

    @Flag(help: "Put the second tile into the next UTM zone, so that the mosaic needs reprojection.")
    var warp = false

    @Flag(help: "Replace an existing sample in the folder.")
    var force = false

    @Flag(help: "Write the granules as JSON to stdout.")
    var json = false

    func validate() throws {
        do {
            try options.check()
        } catch let error as SampleError {
            throw ValidationError(error.description)
        }
    }

    func run() throws {
        let begin = ContinuousClock.now
        var shown = ""
        let cancellation = StopSignal()
        let signals = StopSignals(cancellation) { Terminal.say("arbutus: stopping") }
        defer { withExtendedLifetime(signals) {} }
        let paths = try SampleWriter(options).write { progress in
            if cancellation.isSet { throw SampleStopped() }
            let text = "\(progress.granule): \(progress.activity)"
            if Terminal.canRedraw {
                let line = String(format: "%3.0f", progress.share * 100) + " % \(text)"
                Terminal.write("\r\u{1B}[2K" + line.prefix(Terminal.columns - 1), to: .standardError)
            } else if text != shown && !json {
                Terminal.say(text)
            }
            shown = text
        }
        if Terminal.canRedraw { Terminal.write("\r\u{1B}[2K", to: .standardError) }
        if json {
            try Terminal.print(JSONText.of(["granules": paths]))
        } else {
            for path in paths { try Terminal.print(path) }
        }
        let seconds = String(format: "%.1f", (ContinuousClock.now - begin) / .seconds(1))
        Terminal.say("\(paths.count) granules of \(size) px in \(seconds) s")
    }

    private var options: SampleOptions {
        SampleOptions(
            outputFolder: out, size: size, granules: granules, seed: seed, format: format, warp: warp,
            force: force)
    }
}

extension SampleFormat: ExpressibleByArgument {
    /// Parses a format name, ignoring case.
    public init?(argument: String) { self.init(rawValue: argument.lowercased()) }
}
