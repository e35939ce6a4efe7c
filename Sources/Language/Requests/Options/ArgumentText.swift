import Basics

/// Parses the values of command-line options into numbers, lists and pairs.
public enum ArgumentText {
    /// Parses finite numbers such as `-123,49,-122,50`. `form` has one comma-separated name for each.
    ///
    /// - Throws: `RequestError` that names the option and its form.
    public static func numbers(_ text: String, option: String, form: String) throws -> [Double] {
        let count = form.split(separator: ",").count
        let parts = text.split(separator: ",", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { number($0) }
        guard parts.count == count, numbers.count == count else {
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for \(option): use "
                    + "\(count == 4 ? "four" : "two") numbers: \(form)")
        }
        return numbers
    }

    /// Parses one finite number.
    public static func number(_ text: String, option: String, unit: String) throws -> Double {
        guard let value = number(text[...]) else {
            throw RequestError(
                "invalid value \(RequestError.quoted(text)) for \(option): use a number of \(unit)")
        }
        return value
    }

    /// Parses `-999,255` or `none`. NaN is dropped, because it is always nodata.
    static func nodata(_ text: String) throws -> [Double] {
        try list(text.lowercased()).filter { $0 != "nan" && text.lowercased() != "none" }.map { part in
            guard let value = number(part[...]) else {
                throw RequestError(
                    "invalid value \(RequestError.quoted(text)) for `nodata`: "
                        + "use numbers such as -999,255, or none"
                )
            }
            return value
        }
    }

    /// Splits a comma-separated list such as `ndvi,ndsi`.
    public static func list(_ text: String) -> [String] {
        text.split(separator: ",", omittingEmptySubsequences: false).map(\.withoutOuterSpaces)
    }

    /// Splits a list of indices, ignoring commas in parentheses.
    static func indices(_ text: String) -> [String] {
        var depth = 0
        return text.split(omittingEmptySubsequences: false) { character in
            depth += character == "(" ? 1 : character == ")" ? -1 : 0
            return character == "," && depth <= 0
        }.map(\.withoutOuterSpaces)
    }

    /// Parses `red=1,nir=2` into band numbers by name.
    static func bands(_ text: String) throws -> [String: Int] {
        var bands: [String: Int] = [:]
        for part in text.split(separator: ",", omittingEmptySubsequences: false) {
            let sides = part.split(separator: "=", omittingEmptySubsequences: false).map(\.withoutOuterSpaces)
            guard sides.count == 2, let number = Int(sides[1]) else {
                let names = text.lowercased().filter { $0 != " " }
                let areNames = names.split(separator: ",").allSatisfy { FormulaNames.isName(String($0)) }
                throw RequestError(
                    "invalid value \(RequestError.quoted(part)) for `bands`: use NAME=NUMBER, "
                        + "separated by commas, to say where each band is in a file"
                        + (areNames && !names.isEmpty
                            ? "; to write these bands as outputs, use `indices=\(names)`" : "")
                        + FormulaNames.inspectHint)
            }
            let name = sides[0].lowercased()
            guard bands.updateValue(number, forKey: name) == nil else {
                throw RequestError("`bands` names \(RequestError.quoted(name)) twice; name each band once")
            }
        }
        return bands
    }

    /// Splits `NAME=EXPR` at its first equals sign.
    static func expression(_ text: String, of key: String = "expressions") throws -> NamedExpression {
        guard let expression = NamedExpression(text) else {
            throw RequestError(
                "`\(key)` \(RequestError.quoted(text)) has no name; write NAME=EXPR, such "
                    + "as ratio=nir/red")
        }
        return expression
    }

    /// Parses `NAME=FILE` arguments into paths by name.
    static func files(_ texts: [String], of key: String, like example: String) throws -> [String: String] {
        try texts.reduce(into: [:]) { all, text in
            guard text.contains("=") else {
                throw RequestError(
                    "`\(key)` \(RequestError.quoted(text)) has no name; write NAME=FILE, such as "
                        + example)
            }
            let layer = try expression(text)
            guard all.updateValue(layer.formula, forKey: layer.name) == nil else {
                throw RequestError("`\(key)` \(RequestError.quoted(layer.name)) is given twice; remove one")
            }
        }
    }

    private static func number(_ text: Substring) -> Double? {
        guard let value = Double(text.withoutOuterSpaces), value.isFinite else { return nil }
        return value
    }
}
