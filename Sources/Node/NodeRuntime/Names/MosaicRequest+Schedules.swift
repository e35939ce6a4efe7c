import Basics
import Requests

extension MosaicRequest {
    /// Says in what ways a schedule of this request will not do what its user may expect.
    func scheduleWarnings(at now: Double) -> [String] {
        var warnings: [String] = []
        if search != nil, found != nil {
            warnings.append("a schedule repeats its search, so the scenes that the request lists are ignored")
        }
        if search == nil, items != nil || scenes.count(where: { ResultAddress($0) == nil }) > 1 {
            warnings.append(
                "the schedule looks only at the paths or items that were given; to pick up new scenes "
                    + "beside them, name their folder or use a search")
        }
        if let end = (search?.datetime ?? datetime)?.end, end < now {
            warnings.append(
                "`datetime` ended on \(Timestamp.day(end)), so later scenes are never used; to follow them, "
                    + "write a period such as `datetime=P30D/now`")
        }
        if let input = resultInputs.first(where: { !ResultName.isValid($0.job) }) {
            warnings.append(
                "updates will fail once \(input.folder) is deleted or expires; submit that job "
                    + "with a name, and read job:NAME")
        }
        // An invalid output has already been refused.
        if each != nil, !makesTables, function == nil,
            let output = try? OutputLayer.unranged(self).first(where: \.isTrueColour)
        {
            warnings.append(
                "the colour range of \(output.name) follows the scenes, and all periods are computed again "
                    + "when it changes; set `range` to avoid that")
        }
        return warnings
    }
}
