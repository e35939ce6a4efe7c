public import Requests

/// Generates a COG's `.qml` style file, with which QGIS 3 shows the same colours and range as the PNG. QGIS
/// also applies it to the PNG, which therefore declares a scale (`WorldFile.auxiliaryXML`).
public enum QgisStyle {
    /// The reflectance that true colour shows as white.
    static let brightest = 0.25

    /// The RGB style for bands 1 to 3. Its linear stretch approximates the PNG's tone curve.
    public static let trueColour = colours(from: 0, to: brightest)

    /// The style that suits an output.
    public static func xml(of layer: OutputLayer) -> String {
        if layer.isStretched == true { return colours(from: layer.range.low, to: layer.range.high) }
        if layer.isTrueColour {
            return layer.channels == nil ? trueColour : colours(from: 0, to: 2 * brightest)
        }
        guard layer.classes != nil else { return xml(palette: layer.palette, range: layer.range) }
        let entries = layer.legend.map { member, _, colour in
            "        <paletteEntry value=\"\(member.value)\" label=\"\(XML.escaped(member.title))\" "
                + "color=\"\(colour.hex)\" alpha=\"255\"/>"
        }
        return """
            <!DOCTYPE qgis PUBLIC 'http://mrcc.com/qgis.dtd' 'SYSTEM'>
            <qgis version="3.22.0" hasScaleBasedVisibilityFlag="0" styleCategories="Symbology">
              <pipe>
                <rasterrenderer type="paletted" band="1" opacity="1" alphaBand="-1" nodataColor="">
                  <colorPalette>
            \(entries.joined(separator: "\n"))
                  </colorPalette>
                </rasterrenderer>
              </pipe>
            </qgis>

            """
    }

    private static func colours(from low: Double, to high: Double) -> String {
        let channels = ["red", "green", "blue"].map { name in
            """
                  <\(name)ContrastEnhancement>
                    <minValue>\(WorldFile.decimal(low))</minValue>
                    <maxValue>\(high)</maxValue>
                    <algorithm>StretchToMinimumMaximum</algorithm>
                  </\(name)ContrastEnhancement>
            """
        }
        return """
            <!DOCTYPE qgis PUBLIC 'http://mrcc.com/qgis.dtd' 'SYSTEM'>
            <qgis version="3.22.0" hasScaleBasedVisibilityFlag="0" styleCategories="Symbology">
              <pipe>
                <rasterrenderer type="multibandcolor" redBand="1" greenBand="2" blueBand="3" opacity="1" \
            alphaBand="-1" nodataColor="">
                  <rasterTransparency/>
            \(channels.joined(separator: "\n"))
                </rasterrenderer>
                <brightnesscontrast brightness="0" contrast="0" gamma="1"/>
                <huesaturation saturation="0" grayscaleMode="0" colorizeOn="0"/>
                <rasterresampler maxOversampling="2"/>
              </pipe>
              <blendMode>0</blendMode>
            </qgis>

            """
    }

    /// A style that draws band 1 in pseudocolour: the palette's anchors spread over `range`, linear between
    /// them, values outside shown as the nearest end, nodata transparent.
    public static func xml(palette: Palette, range: ValueRange) -> String {
        let stops = palette.anchors.map { anchor in
            (value: value(at: Palette.position(ofEntry: anchor.entry), in: range), colour: anchor.colour)
        }
        let items = stops.map { stop in
            let label = XML.escaped(shortLabel(stop.value))
            let colour = stop.colour.hex
            return
                "          <item value=\"\(stop.value)\" label=\"\(label)\" color=\"\(colour)\" "
                + "alpha=\"255\"/>"
        }
        let (low, high) = (range.low, range.high)
        return """
            <!DOCTYPE qgis PUBLIC 'http://mrcc.com/qgis.dtd' 'SYSTEM'>
            <qgis version="3.22.0" hasScaleBasedVisibilityFlag="0" styleCategories="Symbology">
              <pipe>
                <rasterrenderer type="singlebandpseudocolor" band="1" opacity="1" alphaBand="-1" \
            nodataColor="" classificationMin="\(low)" classificationMax="\(high)">
                  <rasterTransparency/>
                  <minMaxOrigin>
                    <limits>None</limits>
                    <extent>WholeRaster</extent>
                    <statAccuracy>Estimated</statAccuracy>
                  </minMaxOrigin>
                  <rastershader>
                    <colorrampshader colorRampType="INTERPOLATED" classificationMode="1" clip="0" \
            minimumValue="\(low)" maximumValue="\(high)" labelPrecision="4">
            \(items.joined(separator: "\n"))
                    </colorrampshader>
                  </rastershader>
                </rasterrenderer>
                <brightnesscontrast brightness="0" contrast="0" gamma="1"/>
                <huesaturation saturation="0" grayscaleMode="0" colorizeOn="0"/>
                <rasterresampler maxOversampling="2"/>
              </pipe>
              <blendMode>0</blendMode>
            </qgis>

            """
    }

    private static func value(at position: Double, in range: ValueRange) -> Double {
        if position == 1 { return range.high }
        return range.low + position * (range.high - range.low)
    }

    /// Formats a legend label with at most four decimals.
    private static func shortLabel(_ value: Double) -> String {
        guard abs(value) < 1e12 else { return "\(value)" }
        return WorldFile.decimal((value * 10_000).rounded() / 10_000)
    }
}
