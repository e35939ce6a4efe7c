/// A named colour ramp for 8-bit images. It fills palette entries 1…255, and entry 0 is transparent
/// (Outputs.md, Images).
public enum Colormap: String, Codable, CaseIterable, Sendable {
    case rdylgn, grey, viridis, blues, water, diverging
}
