import Foundation
import TestSupport
import Testing

@testable import Transport

/// Measures the CPU cost of encrypted transfers. A release build must reach 400 MB per CPU-second, counting
/// both ends. A debug build has a lower target, which still reveals needless copying.
///
///     ARBUTUS_MEASURE=1 scripts/test Transport --filter ThroughputTests
@Suite(
    .tags(.sockets), .serialized, .enabled(if: ProcessInfo.processInfo.environment["ARBUTUS_MEASURE"] != nil))
struct ThroughputTests {
    private func cpuSeconds() -> Double {
        var usage = rusage()
        getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        func seconds(_ time: timeval) -> Double { Double(time.tv_sec) + Double(time.tv_usec) * 1e-6 }
        return seconds(usage.ru_utime) + seconds(usage.ru_stime)
    }

    @Test(arguments: [64 << 10, 256 << 10]) func sealedTransferThroughLoopback(frame: Int) async throws {
        let pair = try await BulkPair()
        let payload = [UInt8](repeating: 0x5a, count: frame)
        let bytes = 2_000_000_000 / frame * frame
        for _ in 0..<100 { try await pair.link.send(.data, stream: 1, payload) }
        try await eventually("warm") { pair.atB.bytes == 100 * frame }
        let (cpu, clock) = (cpuSeconds(), ContinuousClock.now)
        for _ in 0..<(bytes / frame) { try await pair.link.send(.data, stream: 1, payload) }
        try await eventually("all received") { pair.atB.bytes == bytes + 100 * frame }
        let used = cpuSeconds() - cpu
        let wall = (ContinuousClock.now - clock) / .seconds(1)
        let rate = Double(bytes) / used / 1e6
        print(
            "measured: frames of \(frame >> 10) KiB: \(Int(rate)) MB per CPU-second, both ends; "
                + "\(Int(Double(bytes) / wall / 1e6)) MB/s")
        #if DEBUG
            #expect(rate > 100)
        #else
            #expect(rate > 400)
        #endif
        await pair.shutDown()
    }
}
