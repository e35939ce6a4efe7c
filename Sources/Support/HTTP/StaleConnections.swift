import CCurl

/// Keeps new requests off the connections that were open when a request to their server timed out.
///
/// libcurl ends only the stream of an HTTP/2 request, and would go on using a connection that a router has
/// dropped. It has no function that closes one connection.
struct StaleConnections {
    private var lastTimeouts: [HTTPOrigin: ContinuousClock.Instant] = [:]

    mutating func recordTimeout(of transfer: CurlTransfer) {
        lastTimeouts = lastTimeouts.filter { $0.value > .now - .seconds(3600) }
        lastTimeouts[transfer.origin] = .now
    }

    /// Sets the options of a transfer that is about to start.
    func avoid(for transfer: CurlTransfer, beside running: some Sequence<CurlTransfer>) {
        guard let time = lastTimeouts[transfer.origin] else { return }
        curl_set_number(transfer.handle, CURLOPT_MAXLIFETIME_CONN, max(1, Int((.now - time) / .seconds(1))))
        // libcurl checks the age of idle connections only.
        if running.contains(where: { $0.began < time && $0.origin == transfer.origin }) {
            curl_set_number(transfer.handle, CURLOPT_FRESH_CONNECT, 1)
        }
    }
}
