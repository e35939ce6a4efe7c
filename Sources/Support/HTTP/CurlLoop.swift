import CCurl
import Foundation
import Synchronization

/// Wraps a libcurl pointer to make it `Sendable`. This is safe because only the thread of `CurlLoop` uses it,
/// except in `curl_multi_wakeup`, which any thread may call.
struct CurlPointer<Raw>: @unchecked Sendable { let raw: Raw }

/// The event loop that runs all HTTP transfers on one thread. Other threads queue commands for it.
final class CurlLoop: Sendable {
    static let shared = CurlLoop()

    private enum Command {
        case begin(CurlTransfer)
        case end(CurlTransfer, any Error)
        case resume(CurlTransfer)
    }

    private let commands = Mutex<[Command]>([])
    private let multiHandle: CurlPointer<UnsafeMutableRawPointer>

    private let cookies: CurlPointer<UnsafeMutableRawPointer?>
    private var multi: UnsafeMutableRawPointer { multiHandle.raw }

    private init() {
        curl_global_init(Int(CURL_GLOBAL_DEFAULT))
        guard let multi = curl_multi_init() else { preconditionFailure("libcurl is out of memory") }
        multiHandle = CurlPointer(raw: multi)
        cookies = CurlPointer(raw: curl_new_cookie_jar())
        // Otherwise libcurl closes connections whenever few transfers run.
        curl_keep_connections(multi, 96)
        let thread = Thread { [self] in run() }
        thread.name = "http"
        thread.start()
    }

    func begin(_ transfer: CurlTransfer) { enqueue(.begin(transfer)) }

    /// Fails a transfer, unless it has already ended.
    func end(_ transfer: CurlTransfer, _ error: any Error) {
        if !transfer.hasEnded { enqueue(.end(transfer, error)) }
    }

    /// Resumes a transfer that was paused for a slow reader.
    func resume(_ transfer: CurlTransfer) { enqueue(.resume(transfer)) }

    private func enqueue(_ command: Command) {
        commands.withLock { $0.append(command) }
        curl_multi_wakeup(multi)
    }

    private func run() {
        // A connection that the other side closed must not end the process.
        var pipe = sigset_t()
        sigemptyset(&pipe)
        sigaddset(&pipe, SIGPIPE)
        pthread_sigmask(SIG_BLOCK, &pipe, nil)
        var transfers: [UnsafeMutableRawPointer: CurlTransfer] = [:]
        var stale = StaleConnections()
        while true {
            for command in commands.withLock({ list in
                defer { list = [] }
                return list
            }) {
                if case .begin(let transfer) = command {
                    stale.avoid(for: transfer, beside: transfers.values)
                }
                execute(command, &transfers)
            }
            var running: Int32 = 0
            curl_multi_perform(multi, &running)
            var code = CURLE_OK
            while let handle = curl_next_ended(multi, &code) {
                curl_multi_remove_handle(multi, handle)
                guard let transfer = transfers.removeValue(forKey: handle) else { continue }
                if code == CURLE_OPERATION_TIMEDOUT { stale.recordTimeout(of: transfer) }
                transfer.finish(code == CURLE_OK ? nil : transfer.error(code))
            }
            let now = ContinuousClock.now
            for (handle, transfer) in transfers where transfer.isLate(now) {
                curl_multi_remove_handle(multi, handle)
                transfers[handle] = nil
                stale.recordTimeout(of: transfer)
                transfer.finish(HTTPError(.timedOut, "no answer in time"))
            }
            // libcurl wakes up for its own timeouts, but does not know our deadlines.
            let pause = transfers.values.lazy.map { $0.deadline - now }.filter { $0 >= .zero }.min()
            curl_multi_poll(
                multi, nil, 0, Int32(min(pause ?? .seconds(60), .seconds(60)) / .milliseconds(1)) + 1, nil)
            if .now - now > .seconds(10) { BodyBuffer.releaseSpare() }
        }
    }

    private func execute(_ command: Command, _ transfers: inout [UnsafeMutableRawPointer: CurlTransfer]) {
        // The handle of a transfer that has ended may serve another one by now.
        func isRunning(_ transfer: CurlTransfer) -> Bool { transfers[transfer.handle] === transfer }
        switch command {
        case .begin(let transfer):
            if transfer.keepsCookies { curl_set_pointer(transfer.handle, CURLOPT_SHARE, cookies.raw) }
            guard curl_multi_add_handle(multi, transfer.handle) == CURLM_OK else {
                return transfer.finish(HTTPError(.other, "libcurl rejected the request"))
            }
            transfers[transfer.handle] = transfer
        case .end(let transfer, let error):
            guard isRunning(transfer) else { return }
            curl_multi_remove_handle(multi, transfer.handle)
            transfers[transfer.handle] = nil
            transfer.finish(error)
        case .resume(let transfer):
            if isRunning(transfer) { curl_easy_pause(transfer.handle, CURLPAUSE_CONT) }
        }
    }
}
