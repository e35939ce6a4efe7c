public import Cluster
import Foundation
import Logging

/// Where the files of a job lie in object storage.
public struct StoredCopy: Equatable, Sendable {
    /// The folder, without a slash at the end: `s3://bucket/mosaics/JOB/CONTENT`.
    public let address: String
    /// The same folder for browsers, which need no signature there; nil: there is none.
    public let url: String?

    public init(address: String, url: String?) { (self.address, self.url) = (address, url) }
}

/// The mosaics in object storage, as a node knows them.
public struct StoredCopies: Sendable {
    /// How the addresses of all copies begin.
    let start: String
    /// The copy of a job's files; nil until it is whole.
    let copy: @Sendable (JobID) -> StoredCopy?

    public init(start: String, copy: @escaping @Sendable (JobID) -> StoredCopy?) {
        (self.start, self.copy) = (start, copy)
    }
}

/// Names the copies of mosaics in the database as soon as they are whole. An answer does not wait for its
/// copy: until then it names the files on the nodes.
struct CopyNames: Sendable {
    let copies: StoredCopies
    let database: DatabaseThread
    let logger: Logger

    private static let interval = Duration.seconds(5)

    /// A mosaic that names files on the nodes.
    struct Row: Equatable, Sendable {
        let mosaic: UUID
        let job: UUID
        /// The row in `overlays` that it answers.
        let overlay: Int?
    }

    /// Goes on until the task is cancelled.
    func run() async {
        var complaint: String?
        while !Task.isCancelled {
            do {
                if database.standing == .connected { try await look() }
                complaint = nil
            } catch {
                let reason = "\(error)"
                if complaint != reason {
                    logger.warning("cannot add the addresses of copies to the database: \(reason)")
                }
                complaint = reason
            }
            do { try await Task.sleep(for: Self.interval) } catch { return }
        }
    }

    private func look() async throws {
        let start = copies.start
        for row in try await database.perform({ try Self.rows(withoutCopyAt: start, $0) }) {
            guard let copy = copies.copy(JobID(row.job)) else { continue }
            try await database.perform { try Self.name(copy, in: row, $0) }
        }
    }

    /// The latest mosaics whose files are named elsewhere; old ones may have no copy, and are let be.
    static func rows(withoutCopyAt start: String, _ session: PostgresSession) throws -> [Row] {
        try session.run(
            """
            SELECT m.id, r.job, r.overlay FROM mosaic AS m JOIN mosaic_request AS r ON r.id = m.request
            WHERE m.id = md5(r.job::text || m.index)::uuid AND m.created > now() - interval '30 days'
                AND position($1::text IN m.outputs::text) = 0
            ORDER BY m.created DESC LIMIT 1000
            """, [start]
        ).map { row in
            Row(
                mosaic: try row.uuid("id"), job: try row.uuid("job"),
                overlay: row["overlay"].flatMap(Int.init))
        }
    }

    /// The nodes' addresses stay in the item, which names the copy beside them. A row of `overlays` gets an
    /// address that browsers can open, when it still has the one that we gave it.
    static func name(_ copy: StoredCopy, in row: Row, _ session: PostgresSession) throws {
        try session.transaction {
            if let overlay = row.overlay, let url = copy.url {
                try session.run(
                    """
                    UPDATE overlays SET file_path = $3::text || '/' || file.key
                    FROM mosaic AS m, jsonb_each_text(m.outputs) AS file
                    WHERE m.id = $1::uuid AND overlay_id = $2::integer AND file_path = file.value
                        AND file.key LIKE '%.3857.png' AND length($3::text || '/' || file.key) <= 255
                    """, [row.mosaic.text, "\(overlay)", url])
            }
            try session.run(
                """
                UPDATE mosaic SET
                    outputs = (SELECT jsonb_object_agg(key, $2::text || '/' || key) FROM jsonb_each(outputs)),
                    stac = jsonb_set(stac, '{assets}', (
                        SELECT jsonb_object_agg(key, value || jsonb_build_object('alternate',
                            jsonb_build_object('store', jsonb_build_object('href',
                                $3::text || '/' || regexp_replace(value->>'href', '^.*/', '')))))
                        FROM jsonb_each(stac->'assets')))
                WHERE id = $1::uuid AND outputs <> '{}'
                """, [row.mosaic.text, copy.url ?? copy.address, copy.address])
        }
    }
}
