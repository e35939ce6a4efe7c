public import Cluster
import Foundation
import Logging
import Threads

/// The location of the copy of a job's output files in object storage.
public struct StoredCopy: Equatable, Sendable {
    /// The folder, without a slash at the end: `s3://bucket/mosaics/JOB/CONTENT`.
    public let address: String
    /// The folder's public URL, which needs no signature; nil if there is none.
    public let url: String?

    public init(address: String, url: String?) {
        self.address = address
        self.url = url
    }
}

/// Looks up the copies of mosaics in object storage.
public struct StoredCopies: Sendable {
    /// The common prefix of the URLs of all copies.
    let start: String
    /// Returns the copy of a job's files; nil until it is complete.
    let copy: @Sendable (JobID) -> StoredCopy?

    public init(start: String, copy: @escaping @Sendable (JobID) -> StoredCopy?) {
        self.start = start
        self.copy = copy
    }
}

/// Writes the object storage URLs of mosaics into the database once they are copied. Results are published
/// without waiting for the copy, and link to the nodes until then.
struct CopyURLUpdater: Sendable {
    let copies: StoredCopies
    let database: DatabaseThread
    let logger: Logger

    private static let interval = Duration.seconds(5)

    /// A row of `mosaic` that still links to files on the nodes.
    struct Row: Equatable, Sendable {
        let mosaic: UUID
        let job: UUID
        /// The row in `overlays` that requested the mosaic.
        let overlay: Int?
    }

    /// Polls until the task is cancelled.
    func run() async {
        var lastError: String?
        while !Task.isCancelled {
            do {
                if database.connectionState == .connected { try await updateRows() }
                lastError = nil
            } catch {
                let reason = "\(error)"
                if lastError != reason {
                    logger.warning("cannot add the URLs of copies to the database: \(reason)")
                }
                lastError = reason
            }
            do { try await database.clock.sleep(for: Self.interval) } catch { return }
        }
    }

    private func updateRows() async throws {
        let start = copies.start
        for row in try await database.perform({ try Self.rows(withoutCopyAt: start, $0) }) {
            guard let copy = copies.copy(JobID(row.job)) else { continue }
            try await database.perform { try Self.record(copy, in: row, $0) }
        }
    }

    /// Returns the recent mosaics that do not link to a copy yet. Old ones may have none, and are skipped.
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

    /// Records a copy. The STAC item keeps the nodes' URLs and gains alternates. A row of `overlays` gets the
    /// public URL, unless somebody else has changed its path.
    static func record(_ copy: StoredCopy, in row: Row, _ session: PostgresSession) throws {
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
