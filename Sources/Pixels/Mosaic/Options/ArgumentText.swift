/// The values of options as text, turned into numbers and pairs.
public enum ArgumentText {
    /// `-123,49,-122,50` as so many finite numbers.
    ///
    /// - Throws: `RequestError` that names the option and its form.
    public static func numbers(_ text: String, option: String, form: String) throws -> [Double] {
        let count = form.split(separator: ",").count
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { number($0) }
        guard parts.count == count, numbers.count == count else {
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for \(option): use "
                    + "\(spelled(count)) numbers: \(form)")
        }
        return numbers
    }

    /// One finite number.
    public static func number(_ text: String, option: String, unit: String) throws -> Double {
        guard let value = number(text[...]) else {
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for \(option): use a number of \(unit)")
        }
        return value
    }

    /// `ndvi,ndsi` as its words.
    public static func list(_ text: String) -> [String] {
        text.split(separator: ",", omittingEmptySubsequences: false).map(trimmed)
    }

    /// `red=1,nir=2` as band numbers by common name.
    static func bands(_ text: String) throws -> [String: Int] {
        var bands: [String: Int] = [:]
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let sides = part.split(separator: "=", omittingEmptySubsequences: false).map(trimmed)
            guard sides.count == 2, let number = Int(sides[1]) else {
                throw RequestError(
                    "invalid value \(RequestError.quoted(part)) for `bands`: use NAME=NUMBER, "
                        + "separated by commas, such as red=1,nir=2")
            }
            let name = sides[0].lowercased()
            guard bands.updateValue(number, forKey: name) == nil else {
                throw RequestError("`bands` names \(RequestError.quoted(name)) twice; name each band once")
            }
        }
        return bands
    }

    /// `NAME=EXPR` at its first equals sign.
    static func expression(_ text: String) throws -> NamedExpression {
        guard let mark = text.firstIndex(of: "=") else {
            throw RequestError(
                "`expressions` \(RequestError.quoted(text)) has no name; write NAME=EXPR, such "
                    + "as ratio=nir/red")
        }
        return NamedExpression(
            name: trimmed(text[..<mark]), formula: trimmed(text[text.index(after: mark)...]))
    }

    /// `NAME=FILE`, several times, as paths by their names.
    static func layers(_ texts: [String]) throws -> [String: String] {
        try texts.reduce(into: [:]) { all, text in
            guard text.contains("=") else {
                throw RequestError(
                    "`layers` \(RequestError.quoted(text)) has no name; write NAME=FILE, such as "
                        + "cover=cover.tif")
            }
            let layer = try expression(text)
            guard all.updateValue(layer.formula, forKey: layer.name) == nil else {
                throw RequestError("`layers` \(RequestError.quoted(layer.name)) is given twice; remove one")
            }
        }
    }

    private static func number(_ text: Substring) -> Double? {
        guard let value = Double(trimmed(text)), value.isFinite else { return nil }
        return value
    }

    private static func trimmed(_ text: Substring) -> String {
        var text = text.drop { $0 == " " }
        while text.last == " " { text.removeLast() }
        return String(text)
    }

    private static func spelled(_ count: Int) -> String { count == 4 ? "four" : "two" }
}
