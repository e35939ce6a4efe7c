import Blobs
import Cluster
import Foundation
import Synchronization
import TestClock
import TestSupport
import Testing
import Threads

@testable import NodeDisk

/// Tests how a node finds the states of its folders. The tests let the seconds pass, so none of them waits.
final class DiskMonitorTests: Sendable {
    private let folder = NSTemporaryDirectory() + "arbutus-disks-" + UUID().uuidString
    private let log = CapturedNodeLog()
    private let reports = Mutex<[DiskStates]>([])
    private let replaced = Mutex<[DiskFolder]>([])
    private let store: BlobStore

    init() throws { store = try BlobStore(folder: folder + "/store", limit: 1 << 20) }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func monitor(_ probes: [DiskFolder: FolderProbe], folderID: UInt64 = 0) -> DiskMonitor {
        DiskMonitor(
            probes: probes, store: store,
            first: DiskMonitor.Report(disks: DiskStates(folderID: folderID), freeBytes: 0),
            clock: .system, logger: log.logger("node"),
            report: { [self] report in reports.withLock { $0.append(report.disks) } },
            replaced: { [self] folder in replaced.withLock { $0.append(folder) } })
    }

    private func pass(_ seconds: Int, _ monitor: DiskMonitor) {
        for _ in 0..<seconds {
            monitor.tick()
            monitor.waitForProbes()
        }
    }

    private func blob(_ byte: UInt8) throws -> ContentHash {
        let key = ContentHash(of: [byte])
        _ = try [UInt8](repeating: byte, count: 1000).withUnsafeBytes { try store.put(key, $0) }
        return key
    }

    private func error(_ code: Int32) -> StoreError {
        StoreError("cannot write \(store.folder)/tasks/1: \(String(cString: strerror(code)))")
    }

    @Test func aFullDiskAndItsRecoveryAreEachReportedOnce() throws {
        let (needed, old) = (try blob(1), try blob(2))
        store.unpin(old)
        let hasSpace = Mutex(false)
        let monitor = monitor([
            .cache: FolderProbe(path: store.folder, hasSpace: { hasSpace.withLock { $0 } }) {
                FolderProbe.Finding()
            }
        ])
        for _ in 0..<2 { monitor.noteFailure(error(ENOSPC), in: .cache) }
        expectTrue(store.find(needed) != nil && store.find(old) == nil)
        pass(20, monitor)
        expectEqual(reports.withLock { $0.map(\.cache) }, [.full])
        hasSpace.withLock { $0 = true }
        pass(6, monitor)
        expectEqual(reports.withLock { $0.map(\.cache) }, [.full, .ok])
        expectTrue(log.count("node", "disk full") == 1 && log.count("node", "Failed writes: 2") == 1)
    }

    @Test(arguments: [EIO, EROFS, EACCES]) func otherErrorsAreNotCalledAFullDisk(code: Int32) {
        let monitor = monitor([.cache: .cache(store)])
        for _ in 0..<3 { monitor.noteFailure(error(code), in: .cache) }
        // The small writes of the probe succeed, as they may on a disk that is going bad.
        pass(FolderHealth.failureHold - 1, monitor)
        expectEqual(monitor.disks.cache, .failing)
        pass(FolderHealth.probeInterval + 2, monitor)
        expectEqual(reports.withLock { $0.map(\.cache) }, [.failing, .ok])
        expectTrue(log.count("node", "disk failing") == 1 && log.count("node", "full") == 0)
    }

    /// The free space of the disk does not show a user's quota.
    @Test func anExceededQuotaKeepsTheDiskFullForAWhile() {
        let monitor = monitor([.cache: .cache(store)])
        monitor.noteFailure(error(EDQUOT), in: .cache)
        pass(FolderHealth.quotaHold - 1, monitor)
        expectEqual(monitor.disks.cache, .full)
        pass(FolderHealth.probeInterval + 2, monitor)
        expectEqual(reports.withLock { $0.map(\.cache) }, [.full, .ok])
    }

    @Test func aSteadyFolderIsProbedLessOftenUntilItFails() {
        var health = FolderHealth()
        func nextProbe() -> Int {
            defer { health.probed(.ok) }
            return (1...100).first { _ in health.tick(probesWhenOK: true) } ?? 0
        }
        expectEqual((0..<8).map { _ in nextProbe() }, [1, 5, 5, 5, 5, 5, 20, 20])
        expectEqual(health.ticksToNextEvent, 20)
        health.failed(.full)
        expectEqual(health.ticksToNextEvent, 1)
        expectTrue([nextProbe(), nextProbe()] == [5, 5] && health.state == .ok)
    }

    @Test func anErrorAboutAnotherFileDoesNotCount() {
        let monitor = monitor([.cache: .cache(store)])
        #expect(
            !monitor.noteFailure(StoreError("cannot read /scenes/B04.tif: Input/output error"), in: .cache))
        pass(6, monitor)
        expectEqual(reports.withLock { $0 }, [])
    }

    @Test func aProbeThatDoesNotReturnShowsAHungDisk() {
        let gate = DispatchSemaphore(value: 0)
        let monitor = monitor([
            .journal: FolderProbe(path: folder) {
                gate.wait()
                return FolderProbe.Finding()
            }
        ])
        for _ in 0..<FolderHealth.hangTimeout { monitor.tick() }
        expectEqual(monitor.disks.journal, .ok)
        for _ in 0..<60 { monitor.tick() }
        expectEqual(monitor.disks.journal, .hung)
        gate.signal()
        monitor.waitForProbes()
        expectTrue(
            reports.withLock { $0.map(\.journal) } == [.hung, .ok] && log.count("node", "disk hung") == 1)
    }

    @Test func aLackOfFileDescriptorsIsNoFaultOfTheDisk() {
        let failure = error(EMFILE)
        pass(20, monitor([.cache: FolderProbe(path: store.folder) { throw failure }]))
        expectEqual(reports.withLock { $0 }, [])
    }

    @Test(.timeLimit(.minutes(1))) func aMeasurementOfAHungDiskGivesTheLastValue() async {
        let time = TestClock(isRunning: true)
        let measurement = DiskMeasurement<Int>(life: .zero, timeout: .seconds(3600), clock: time.clock)
        await expectEqual(measurement.value { 1 }, 1)
        let gate = DispatchSemaphore(value: 0)
        for _ in 0..<3 {
            let value = await measurement.value {
                // The caller may begin to wait only after the first hour has passed.
                repeat {
                    time.advance(by: .seconds(3600))
                } while gate.wait(timeout: .now() + 0.01) == .timedOut
                return 2
            }
            expectEqual(value, 1)
        }
        gate.signal()
    }

    @Test func aDeletedCacheIsCreatedAgain() throws {
        let monitor = monitor([.cache: .cache(store)])
        try FileManager.default.removeItem(atPath: store.folder)
        pass(1, monitor)
        expectTrue(replaced.withLock { $0 } == [.cache] && monitor.disks.cache == .ok)
        #expect(store.find(try blob(3)) != nil)
    }

    @Test func nothingIsWrittenIntoAnEmptyMountPoint() throws {
        let outputs = try OutputStore(folder: folder + "/mosaics", node: "a")
        let id = try unwrap(outputs.folderID())
        let monitor = monitor([.mosaics: .mosaics(outputs)], folderID: id)
        try FileManager.default.moveItem(atPath: outputs.folder, toPath: folder + "/away")
        try FileManager.default.createDirectory(atPath: outputs.folder, withIntermediateDirectories: false)
        pass(20, monitor)
        expectTrue(monitor.disks.mosaics == .missing && log.count("node", "disk missing") == 1)
        try expectEqual(FileManager.default.contentsOfDirectory(atPath: outputs.folder), [])
        try FileManager.default.removeItem(atPath: outputs.folder)
        try FileManager.default.moveItem(atPath: folder + "/away", toPath: outputs.folder)
        pass(6, monitor)
        expectTrue(monitor.disks == DiskStates(folderID: id) && replaced.withLock { $0 } == [.mosaics])
        try expectEqual(OutputStore(folder: outputs.folder, node: "b").folderID(), id)
    }
}
