import Foundation

/// One row of a PostgreSQL query result, with its values in text format and accessible by column name.
struct ResultRow: Sendable {
    let columns: [String: Int]
    let texts: [String?]

    /// The text of a column; nil for NULL.
    subscript(_ name: String) -> String? { columns[name].flatMap { texts[$0] } }

    /// - Throws: `DatabaseError` if the value is NULL or cannot be parsed.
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

/// A value for a placeholder (`$1`); nil is NULL. The statement determines its type.
typealias Parameter = String?

extension UUID {
    /// The UUID in lower case, as PostgreSQL writes it.
    var text: String { uuidString.lowercased() }
}
