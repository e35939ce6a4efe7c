import Foundation
import Synchronization
import TestSupport
import Testing

@testable import arbutus

/// Tests that the log queue drops and counts lines instead of blocking when its reader stalls.
struct LogQueueTests {
    @Test(.timeLimit(.minutes(1))) func aStalledReaderLosesLinesWithoutBlocking() {
        let (stalled, resume) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
        let written = Mutex<[String]>([])
        let loss: @Sendable (Int) -> String = { "\($0) lost" }
        let log = LogQueue(maxBytes: 4, loss: loss) { line in
            if line == "a" {
                stalled.signal()
                resume.wait()
            }
            written.withLock { $0.append(line) }
        }
        log.add("a")
        stalled.wait()
        for number in 0..<1000 { log.add("\(number)") }
        log.flush(within: .milliseconds(1))
        resume.signal()
        log.flush(within: .seconds(50))
        expectEqual(written.withLock { $0 }, ["a", "0", "1", "2", "3", "996 lost"])
    }
}
