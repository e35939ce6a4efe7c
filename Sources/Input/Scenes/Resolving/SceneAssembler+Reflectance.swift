import Basics
import Requests

// Warns where the scale or the offset of reflectance had to be assumed (Radiometry.md).

extension SceneAssembler {
    /// Returns warnings about the assumptions that remain after the scene's pixels were sampled.
    func radiometryWarnings(_ scene: Scene) -> [String] {
        let bands = scene.bands.sorted { $0.key < $1.key }
        var warnings: [String] = []
        let assumed = bands.filter {
            $0.value.radiometry.origin == .assumed && $0.value.radiometry.scale < 0.01
        }
        .map(\.key)
        if !assumed.isEmpty, scene.sensor == .sentinel2 {
            warnings.append(
                "the offset of \(assumed.joined(separator: ", ")) is unknown; assuming 0. "
                    + "Products of baseline 04.00 and later need `offset=-1000`")
        } else if !assumed.isEmpty, scene.sensor == .plain || scene.bands[assumed[0]]?.sample.bytes == 1 {
            let scale = scene.bands[assumed[0]]!.radiometry.scale
            warnings.append(
                "the scale of \(assumed.joined(separator: ", ")) is unknown; assuming "
                    + "reflectance = DN × \(scale) (use `scale` to change it)"
                    + (scale == 1e-4 ? "; Sentinel-2 of baseline 04.00 and later needs `offset=-1000`" : ""))
        }
        // In Earth Engine, the scale is the pixel size.
        let sizeAdvice = request.scale.flatMap {
            $0 >= 10 && request.resolution == nil
                ? "; for a pixel size, set `resolution=\($0.brief)` instead" : nil
        }
        if request.scale != nil, request.scale != 1,
            !bands.contains(where: { $0.value.radiometry.scale == request.scale })
        {
            warnings.append(
                "`scale` has no effect, because the scene's files or product declare a different scale; to "
                    + "override that scale, set `product` to a YAML profile" + (sizeAdvice ?? ""))
        } else if let sizeAdvice, [20, 30, 60, 250, 500].contains(request.scale) {
            warnings.append("`scale` multiplies the values" + sizeAdvice)
        }
        let floats = bands.filter { !$0.value.sample.isInteger }
        if let offset = request.offset, offset != 0, !floats.isEmpty {
            let isAdded = floats.contains { $0.value.radiometry.origin == .option }
            warnings.append(
                "`offset` is \(isAdded ? "added to" : "not applied to") the floating-point values of "
                    + floats.map(\.key).joined(separator: ", ")
                    + (isAdded ? "" : ", which are already reflectance"))
        }
        return warnings
    }
}
