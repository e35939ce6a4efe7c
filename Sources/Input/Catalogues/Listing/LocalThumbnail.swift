import Basics
import Formats
import Foundation
import Products
public import Requests
import Scenes
import Writers

/// Renders thumbnails of the scenes on this machine's disks.
public enum LocalThumbnail {
    /// The length of the longer side in pixels.
    private static let side = 256
    /// The reflectance that is drawn as white. Clouds and snow exceed it.
    private static let white = 0.35

    /// Renders a scene in true colour, or in grey if it lacks red, green or blue.
    ///
    /// - Throws: `SceneError` or `RasterError` when it cannot be read.
    public static func draw(_ scene: FoundScene) throws -> QuickLook {
        let names = (scene.bandNames ?? []).filter { $0 != BandName.classification }
        let colours = ["red", "green", "blue"]
        let wanted = colours.allSatisfy(names.contains) ? colours : Array(names.prefix(1))
        var request = MosaicRequest()
        request.scenes = [scene.address ?? ""]
        let resolver = SceneResolver(request: request, needed: Set(wanted))
        guard let resolved = try resolver.resolve().first(where: { $0.id == scene.id }) else {
            throw SceneError("the scene \(scene.id.onOneLine) no longer exists")
        }
        let bands = wanted.compactMap { resolved.bands[$0] }
        let samples = try bands.map {
            let sample = try resolver.sources.sampled($0.file).sample(
                band: $0.number, side: side, isWhole: true)
            return $0.file.isSouthUp == true ? sample.upsideDown : sample
        }
        guard let first = samples.first,
            samples.allSatisfy({ ($0.columns, $0.rows) == (first.columns, first.rows) }),
            let image = QuickLook(
                Data(
                    try SmallImage.png(
                        columns: first.columns, rows: first.rows, planes: planes(samples, bands))))
        else { throw SceneError("the bands of \(scene.id.onOneLine) cannot be shown as an image") }
        return image
    }

    /// Returns the red, green, blue and alpha planes. A single band is used for all three colours.
    private static func planes(_ samples: [BandSample], _ bands: [Band]) -> [UInt8] {
        var opacity = [UInt8](repeating: 0, count: samples[0].values.count)
        let shades = zip(samples, bands).map { sample, band in
            sample.values.enumerated().map { index, value -> UInt8 in
                guard value.isFinite, value != band.nodata.value, value != 0 else { return 0 }
                opacity[index] = 255
                let reflectance = band.radiometry.scale * (value + band.radiometry.offset)
                // The eye tells dark shades apart better than bright ones.
                return UInt8((min(1, max(0, reflectance / white)).squareRoot() * 255).rounded())
            }
        }
        return (0..<3).flatMap { shades[min($0, shades.count - 1)] } + opacity
    }
}
