/// The rule for the names of results, which stand wherever the id of a job does (Schedules.md).
public enum ResultName {
    /// Returns whether a text is a name. None can be taken for the first digits of an id, or for one of the
    /// fixed collections of the STAC API.
    public static func isValid(_ text: String) -> Bool {
        text.utf8.count <= 64 && text.first?.isLetter == true && !text.allSatisfy(\.isHexDigit)
            && text.allSatisfy { $0.isASCII && ($0.isLowercase || $0.isNumber || $0 == "-" || $0 == "_") }
            && text != "mosaics" && text != "scenes"
    }

    /// - Throws: `RequestError` with the rule, if the text is not a name.
    public static func check(_ text: String) throws {
        guard !isValid(text) else { return }
        let remedy =
            isValid(text + "-map")
            ? "it could be taken for a job id or a STAC collection; use \(text)-map"
            : "use up to 64 lowercase letters, digits, - and _, with a letter first, such as styria-ndvi"
        throw RequestError("invalid name \(RequestError.quoted(text)): \(remedy)")
    }
}
