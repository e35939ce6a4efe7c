/// How many requests a host gets at a time: one fewer for each that it refuses as too many, so that a burst
/// of refusals leaves what it does answer, and slowly more again, up to its setting.
struct HostLimit: Equatable, Sendable {
    /// Rounds of answers after which one more is tried. Each try too many costs a pause.
    static let calmRounds = 8

    /// The setting.
    let maximum: Int
    private(set) var current: Int
    /// Since the last change.
    private var answers = 0

    init(_ maximum: Int) { (self.maximum, current) = (maximum, maximum) }

    /// The host said that it is busy.
    ///
    /// - Parameter underWay: requests at this moment, that one included.
    mutating func refused(underWay: Int) { (current, answers) = (max(1, min(current, 2 * underWay) - 1), 0) }

    /// The host answered a request.
    mutating func answered() {
        answers += 1
        if answers >= Self.calmRounds * current { (current, answers) = (min(maximum, current + 1), 0) }
    }
}
