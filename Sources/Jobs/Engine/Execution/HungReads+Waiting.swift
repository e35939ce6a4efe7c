import Basics
import Foundation
import Plans
public import Requests
import Scenes
public import Threads

// Keeps tasks from reading a disk or network mount on which an earlier read is still stuck.

extension HungReads {
    /// A hung disk has the same timeout as any other input.
    private static let timeout = Duration.seconds(15 * 60)

    /// Waits while reading these paths would only get another thread stuck. Unlike a read, this wait can be
    /// cancelled.
    ///
    /// - Throws: `JobCancelled`; `EngineError` if the disk has hung for too long.
    public static func wait(toRead paths: @autoclosure () -> [String], isStopped: () -> Bool) throws {
        defer { Waits.announce(nil) }
        while let (source, age) = now.blocker(of: paths()) {
            if isStopped() { throw JobCancelled() }
            guard age < timeout else {
                throw EngineError(
                    "a read of \(source) has hung for over 15 minutes; check its disk or mount, "
                        + "and restart the node if the read never returns")
            }
            Waits.announce(.read(source: source))
            Thread.sleep(forTimeInterval: 0.5)
        }
    }
}

extension MosaicPlan {
    /// Returns the files on disks that a task reads.
    func paths(ofTask number: Int) -> [String] {
        (tasks[number].scenes.flatMap { scenes[$0].addresses } + sideFiles)
            .compactMap { Location(fileOf: $0).localFile }
    }
}

extension MosaicRequest {
    /// Keeps a further inquiry from losing its thread to a disk that is known to hang.
    ///
    /// - Throws: `InquiryFailure`.
    public func checkDisks() throws {
        // Planning reports invalid paths.
        let hung = HungReads.now.blocker(of: (try? SceneProviders.paths(of: self).map(\.file)) ?? [])
        if let hung { throw InquiryFailure.stalled(.read(source: hung.source)) }
    }
}
