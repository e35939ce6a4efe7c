/// Formats a length of time roughly, for messages.
package enum DurationText {
    /// Returns text such as `12 s`, `5 min`, `3 h` or `2 days`.
    package static func of(_ seconds: Double) -> String {
        switch seconds.rounded() {
        case ..<120: "\(Int(seconds.rounded())) s"
        case ..<7200: "\(Int(seconds / 60)) min"
        case ..<172_800: "\(Int(seconds / 3600)) h"
        default: "\(Int(min(seconds, 1e12) / 86_400)) days"
        }
    }
}
