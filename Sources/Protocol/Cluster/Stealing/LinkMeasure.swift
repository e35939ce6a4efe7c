/// The measured latency and bandwidth of a link under its current load.
public struct LinkMeasure: Equatable, Sendable {
    public var roundTrip: Span
    /// The bandwidth of one transfer. Zero means unmeasured, and is treated as unlimited.
    public var bytesPerSecond: Double

    public init(roundTrip: Span, bytesPerSecond: Double) {
        self.roundTrip = roundTrip
        self.bytesPerSecond = bytesPerSecond
    }

    /// Returns an estimate that grows with the measurement's age. Congestion passes, so a node that was
    /// refused for its slow link should get another chance.
    func aged(_ age: Span) -> LinkMeasure {
        let doublings = min(30, max(0, (age - Self.freshFor).seconds / Self.doublesEvery.seconds))
        return LinkMeasure(
            roundTrip: roundTrip, bytesPerSecond: min(bytesPerSecond * pow2(doublings), Self.fastest))
    }

    private static let freshFor = Span.milliseconds(500)
    private static let doublesEvery = Span.milliseconds(250)
    /// The upper limit of any estimate, in bytes per second.
    public static let fastest = 1e12

    /// Approximates 2^exponent by linear interpolation, which gives equal results on every machine.
    private func pow2(_ exponent: Double) -> Double {
        let whole = exponent.rounded(.down)
        return Double(1 << Int(whole)) * (1 + exponent - whole)
    }

    /// How long a round trip and `bytes` take.
    func time(for bytes: Int) -> Span {
        guard bytesPerSecond > 0 else { return roundTrip }
        return roundTrip + .seconds(min(Double(bytes) / bytesPerSecond, 1e9))
    }
}
