import Foundation

/// A row of a result: texts by column, as the server writes them.
struct ResultRow: Sendable {
    let columns: [String: Int]
    let texts: [String?]

    /// The text of a column; nil for NULL.
    subscript(_ name: String) -> String? { columns[name].flatMap { texts[$0] } }

    /// - Throws: `DatabaseError` for NULL, or another text.
    func value<T: LosslessStringConvertible>(_ name: String, as type: T.Type = T.self) throws -> T {
        guard let text = self[name], let value = T(text) else {
            throw DatabaseError(
                .schema,
                "column \(name) contains \(self[name] ?? "NULL") instead of \(type); check "
                    + "whether another program changed the tables of the data share")
        }
        return value
    }

    /// - Throws: `DatabaseError` for anything but a UUID.
    func uuid(_ name: String) throws -> UUID {
        guard let id = UUID(uuidString: try value(name, as: String.self)) else {
            throw DatabaseError(
                .schema, "column \(name) does not contain a UUID; restore the tables of the data share")
        }
        return id
    }

    /// PostgreSQL writes `t` and `f`.
    func flag(_ name: String) -> Bool { self[name] == "t" }
}

/// A value for a place (`$1`) in a statement; nil is NULL. Its type is the one that the statement gives the
/// place.
typealias Parameter = String?

extension UUID {
    /// As PostgreSQL writes it.
    var text: String { uuidString.lowercased() }
}
