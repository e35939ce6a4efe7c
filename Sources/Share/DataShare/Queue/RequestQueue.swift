import Foundation

/// A row of the database table `mosaic_request` that this node has claimed and must process.
struct ClaimedRequest: Equatable, Sendable {
    let id: UUID
    /// The job's id. It derives from the request, so any node that claims the request starts the same job.
    let job: UUID
    let text: String
    /// The row in `overlays` from which the request was made, if any.
    let overlay: Int?
}

/// How a request ends.
enum RequestEnd: Equatable, Sendable {
    /// `partialReason` says why the outputs are partial, if they are. `overlay` is the map image URL.
    case answered([MosaicRow], partialReason: String?, overlay: String?)
    case failed(String)
    case cancelled
}

/// The table `mosaic_request` as a queue that several nodes serve.
///
/// A node holds requests as long as its lease in `share_node` is valid, by the server's clock; then others
/// take them. Transactions are short: nothing is locked while a mosaic is made.
struct RequestQueue: Sendable {
    /// This node's id.
    let node: String
    /// This node's display name.
    let name: String

    /// How long a lease holds after it was renewed, in seconds.
    static let lease = 15
    /// The maximum number of requests that a node processes at a time.
    static let maxHeld = 100
    /// How often a row of `overlays` is tried, since its author has no way to retry.
    private static let overlayAttempts = 3

    /// Renews this node's lease.
    func renew(_ session: PostgresSession) throws {
        try session.run(
            """
            INSERT INTO share_node VALUES ($1, $2, clock_timestamp() + $3::integer * interval '1 second')
            ON CONFLICT (node) DO UPDATE SET until = excluded.until, name = excluded.name
            """, [node, name, "\(Self.lease)"])
        try session.run("DELETE FROM share_node WHERE until < now() - interval '1 day'")
    }

    /// Gives up this node's lease, so that other nodes take over its requests.
    func leave(_ session: PostgresSession) throws {
        try session.run("DELETE FROM share_node WHERE node = $1", [node])
    }

    /// Claims the requests that no node holds, and those that this node held before a restart.
    ///
    /// - Parameter held: the ids of the requests that this node is already processing.
    func claim(excluding held: [UUID], _ session: PostgresSession) throws -> [ClaimedRequest] {
        let rows = try session.transaction {
            try session.run(
                """
                UPDATE mosaic_request AS r SET state = 'running', node = $1,
                    attempt = r.attempt + (r.state = 'waiting')::integer,
                    job = CASE WHEN r.state = 'running' THEN r.job WHEN r.attempt = 0 THEN r.id
                        ELSE md5(r.id::text || r.attempt)::uuid END
                FROM (
                    SELECT id FROM mosaic_request AS open
                    WHERE state IN ('waiting', 'running') AND due <= now() AND id <> ALL ($2::uuid[])
                        AND (node IS NULL OR node = $1 OR NOT EXISTS (
                            SELECT FROM share_node WHERE node = open.node AND until > clock_timestamp()))
                    ORDER BY created LIMIT $3::integer FOR UPDATE SKIP LOCKED) AS free
                WHERE r.id = free.id
                RETURNING r.id, r.job, r.request, r.overlay
                """, [node, Self.array(held), "\(max(0, Self.maxHeld - held.count))"])
        }
        return try rows.map { row in
            ClaimedRequest(
                id: try row.uuid("id"), job: try row.uuid("job"), text: try row.value("request"),
                overlay: row["overlay"].flatMap(Int.init))
        }
    }

    /// Puts a request back; any node may take it after some seconds.
    func release(_ request: ClaimedRequest, because reason: String, _ session: PostgresSession) throws {
        try session.run(
            """
            UPDATE mosaic_request SET node = NULL, error = $3, due = now() + interval '10 seconds'
            WHERE id = $1::uuid AND node = $2 AND state = 'running'
            """, [request.id.text, node, reason])
    }

    /// Records a request's result, unless another node has taken over the request.
    ///
    /// - Returns: whether the result was recorded.
    @discardableResult
    func finish(_ request: ClaimedRequest, _ end: RequestEnd, _ session: PostgresSession) throws -> Bool {
        try session.transaction {
            let (state, error): (String, String?) =
                switch end {
                case .answered(_, let partialReason, _):
                    (partialReason == nil ? "complete" : "partial", partialReason)
                case .failed(let reason): ("failed", reason)
                case .cancelled: ("cancelled", nil)
                }
            let updatedRows = try session.run(
                """
                UPDATE mosaic_request SET node = NULL, error = $4,
                    state = CASE WHEN $3 = 'failed' AND overlay IS NOT NULL AND attempt < $5::integer
                        THEN 'waiting' ELSE $3 END,
                    due = now() + attempt * interval '10 minutes'
                WHERE id = $1::uuid AND node = $2 AND state = 'running' RETURNING id
                """, [request.id.text, node, state, error, "\(Self.overlayAttempts)"])
            guard !updatedRows.isEmpty, case .answered(let mosaics, _, let imageURL) = end else {
                return !updatedRows.isEmpty
            }
            for mosaic in mosaics { try add(mosaic, of: request, session) }
            if let overlay = request.overlay, let imageURL {
                try session.run(
                    "UPDATE overlays SET file_path = $2 WHERE overlay_id = $1::integer AND file_path IS NULL",
                    ["\(overlay)", imageURL])
            }
            return true
        }
    }

    private func add(_ mosaic: MosaicRow, of request: ClaimedRequest, _ session: PostgresSession) throws {
        try session.run(
            """
            INSERT INTO mosaic (id, request, title, index, footprint, stac, outputs, statistics)
            VALUES (md5($1::text || $3::text)::uuid, $2::uuid, $4, $3,
                $5::jsonb, $6::jsonb, $7::jsonb, $8::jsonb)
            ON CONFLICT (id) DO NOTHING
            """,
            [
                request.job.text, request.id.text, mosaic.index, mosaic.title, mosaic.footprint, mosaic.stac,
                mosaic.outputs, mosaic.statistics,
            ])
    }

    // MARK: The legacy table `overlays`

    /// Creates requests for the rows of `overlays` that need an image. The table itself is only read.
    ///
    /// A request's id is a hash of the row's parameters, so a row yields one request until it is corrected. A
    /// row whose result was deleted is processed again.
    func enqueueOverlayRequests(from catalogue: String, _ session: PostgresSession) throws {
        guard try session.run("SELECT to_regclass('overlays') IS NOT NULL AS here")[0].flag("here") else {
            return
        }
        try session.transaction { try enqueueOverlayRows(from: catalogue, session) }
    }

    private func enqueueOverlayRows(from catalogue: String, _ session: PostgresSession) throws {
        let rows = try session.run(
            """
            SELECT * FROM (
                SELECT overlay_id, created, creator, data_name, data_description, resolution,
                    ul_lat, ul_lng, lr_lat, lr_lng,
                    md5(ROW(share, overlay_id, ul_lat, ul_lng, lr_lat, lr_lng, resolution)::text)::uuid AS id
                FROM overlays, share_schema WHERE file_path IS NULL AND is_earth_daily) AS asked
            WHERE NOT EXISTS (
                SELECT FROM mosaic_request AS r
                WHERE r.id = asked.id AND state NOT IN ('complete', 'partial'))
            ORDER BY created LIMIT 100
            """)
        for row in rows {
            let overlayRow = try OverlayRow(row)
            var text = "{}"
            var state = "waiting"
            var reason = String?.none
            do {
                text = String(
                    decoding: try JSONEncoder().encode(overlayRow.request(from: catalogue)), as: UTF8.self)
            } catch {
                state = "failed"
                reason = "\(error)"
            }
            try session.run(
                """
                INSERT INTO mosaic_request AS r (id, creator, request, overlay, state, error)
                VALUES ($1::uuid, coalesce($2::text, session_user), $3::jsonb, $4::integer, $5, $6)
                ON CONFLICT (id) DO UPDATE SET state = 'waiting', due = now()
                WHERE r.state IN ('complete', 'partial')
                """, [overlayRow.id.text, overlayRow.creator, text, "\(overlayRow.overlay)", state, reason])
        }
    }

    private static func array(_ ids: [UUID]) -> String { "{\(ids.map(\.text).joined(separator: ","))}" }
}
