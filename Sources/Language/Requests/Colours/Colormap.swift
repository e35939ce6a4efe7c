/// The colours of the 8-bit picture: palette entries 1…255; entry 0 is transparent (Outputs.md, Picture).
public enum Colormap: String, Codable, CaseIterable, Sendable {
    case rdylgn, grey, viridis, blues, water, diverging
}
