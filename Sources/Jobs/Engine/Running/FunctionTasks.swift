public import Basics
public import Functions
import Plans
import Render
public import Requests

/// How a task of a job with a Python function gets its pixels: it calls the function, or it reads them from
/// the finished sheets to make the overview.
public enum FunctionTasks: Sendable {
    /// The tasks call the function in these processes.
    case chunks(FunctionSession)
    /// The tasks make the overview of a mosaic, and read a window of an output from its finished sheets.
    case overview(@Sendable (OutputLayer, PixelWindow) throws -> [Float])

    /// - Returns: nil when the task was cancelled.
    func render(
        _ task: MosaicTask, by renderer: TaskRenderer, progress: (Double) -> Void, isCancelled: () -> Bool
    )
        throws -> RenderedTask?
    {
        switch self {
        case .chunks(let session):
            return try renderer.render(task, calling: session, progress: progress, isCancelled: isCancelled)
        case .overview(let read):
            return try renderer.render(task) { output, window in
                guard !isCancelled() else { throw JobCancelled() }
                return try read(output, window)
            }
        }
    }
}
