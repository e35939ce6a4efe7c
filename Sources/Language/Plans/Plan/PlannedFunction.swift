public import Basics
public import Requests

/// A user's Python function in a plan, with the description of its input (Functions.md).
///
/// Each task of such a plan is one chunk with all periods, or several smaller ones. The plan has no periods
/// itself: its outputs are the function's variables, those with time once for each period.
public struct PlannedFunction: Codable, Hashable, Sendable {
    /// The code or a file of the function.
    public struct File: Codable, Hashable, Sendable {
        /// The content behind `PlannedModel.inlinePrefix`, or a path, which only `run` reads.
        public let source: String
        public let digest: String
        /// The name that the user's file has. Release 0.6.0 did not keep it.
        public var name: String?

        public init(source: String, digest: String) {
            self.source = source
            self.digest = digest
        }
    }

    /// The code, arguments and files that a process loads before its first chunk.
    public struct Program: Codable, Hashable, Sendable {
        /// `FILE:NAME` for source code, and a plain name for a pickle.
        public let name: String
        public let code: File
        public let arguments: [String: String]
        public let files: [String: File]

        public init(name: String, code: File, arguments: [String: String], files: [String: File]) {
            self.name = name
            self.code = code
            self.arguments = arguments
            self.files = files
        }

        /// A text that differs between programs that may give different results.
        public var identity: String {
            let pairs = [arguments, files.mapValues { $0.digest + ($0.name ?? "") }].map {
                $0.sorted { $0.key < $1.key }
            }
            return "\(name) \(code.digest) \(pairs.map { $0.map { [$0.key, $0.value] } })"
        }
    }

    /// An entry of the time axis, which is the same for all chunks and sheets.
    public struct Step: Codable, Hashable, Sendable {
        /// The name of the period, or nil in a job without periods.
        public let period: String?
        /// The first and the last time, in seconds since 1970. The first is the coordinate.
        public let start, end: Double
    }

    /// The most rasters that a function may give, because one task result lists all of them.
    public static let maxRasters = 5000

    /// Is nil while only the input is needed, as for the probe.
    public var program: Program?
    public var probe: FunctionProbe?
    /// The fingerprint of the Python environment that all tasks must use.
    public var environment: UInt64?
    /// The limits of the process: its memory beside the chunk in bytes, and its seconds for one chunk.
    public var allowance: Int?
    public var timeout = MosaicRequest.defaultFunctionTimeout
    public let margin: Int
    /// The side of a chunk without its margin, if the request sets it.
    var chunk: Int?
    /// Is true if the function's process pads smaller chunks.
    public internal(set) var isPadded: Bool?
    public let steps: [Step]
    /// The outputs that the job would have without the function.
    public let inputs: [OutputLayer]
    /// The periods of the input. A sheet lacks those in which it has no scene.
    public internal(set) var periods: [MosaicPeriod]?
    /// The whole mosaic in the pixels of a sheet, whose margins reach into it.
    var whole: PixelWindow?
    /// The x and y of the whole mosaic's corner, if a sheet begins elsewhere. Coordinates count from it.
    var origin: [Double]?
    /// Is true if the grid ends at the outermost fields, whose margins then reach to the edge of the scenes.
    var readsBeyondGrid = false

    /// The number of planes in a chunk.
    public var inputPlanes: Int { steps.count * inputs.reduce(0) { $0 + $1.planeCount } }

    /// The side of a full chunk without its margin.
    public var chunkSide: Int { chunk ?? Grid.blockEdge }

    /// The periods of the outputs that have a time dimension. It is empty if they are single rasters.
    var outputSteps: [Step] {
        guard let times = probe?.times else { return periods == nil ? [] : steps }
        // A selection from the input's periods keeps their names.
        let wanted = Set(times)
        let kept = steps.filter { $0.period != nil && wanted.contains($0.start) }
        return kept.count == times.count
            ? kept : times.map { Step(period: Timestamp.day($0), start: $0, end: $0) }
    }

    /// Finds one of `outputSteps` without naming all days of a long series.
    func outputStep(named name: String) -> Step? {
        let start = (try? DateRange(name))?.start.flatMap { day in probe?.times?.first { $0 >= day } }
        guard let start, Timestamp.day(start) == name else { return steps.first { $0.period == name } }
        return Step(period: name, start: start, end: start)
    }

    /// Returns the chunks of a task without their margins, row by row.
    public func chunks(of window: PixelWindow) -> [PixelWindow] {
        stride(from: window.y, to: window.endY, by: chunkSide).flatMap { y in
            stride(from: window.x, to: window.endX, by: chunkSide).map { x in
                PixelWindow(x: x, y: y, width: chunkSide, height: chunkSide).intersection(window)
            }
        }
    }

    /// Returns a chunk with its margin, which the caller limits to the mosaic. A single row or column gets
    /// its neighbours as a margin, because `squeeze()` in a function would drop that dimension.
    public func widened(_ chunk: PixelWindow) -> PixelWindow {
        guard margin == 0, isPadded != true else { return chunk.padded(by: margin) }
        let (x, y) = (chunk.width == 1 ? 1 : 0, chunk.height == 1 ? 1 : 0)
        return PixelWindow(
            x: chunk.x - x, y: chunk.y - y, width: chunk.width + 2 * x, height: chunk.height + 2 * y)
    }

    /// Returns the memory that is reserved for the function's process in a task of this size.
    public func memoryLimit(for window: PixelWindow) -> Int {
        let full = PixelWindow(x: window.x, y: window.y, width: chunkSide, height: chunkSide)
        let pixels = widened(isPadded == true ? full : full.intersection(window)).count
        let chunk = 4 * pixels * inputPlanes
        // The probe sees neither the allocations of compiled libraries nor a chunk with other data,
        // so 128 MiB and a quarter are added to what it measured.
        let measured = probe.map {
            $0.baseBytes + (128 << 20) + max(chunk, $0.bytesPerPixel * pixels / 4 * 5)
        }
        return chunk + (allowance ?? measured ?? (1 << 30) + 4 * chunk)
    }
}

extension PlannedFunction {
    /// Describes the input of a function from the plan of the same job without it.
    public init(input plan: MosaicPlan, of request: MosaicRequest) {
        func step(_ name: String?, _ times: [Double]) -> Step {
            Step(period: name, start: times.min()?.rounded() ?? 0, end: times.max()?.rounded() ?? 0)
        }
        let periods = plan.computation.inputPeriods
        let steps = periods?.map { period in
            let span = period.span.map { [$0.lowerBound, $0.upperBound] }
            return step(period.name, span ?? period.scenes.compactMap { plan.scenes[$0].acquired })
        }
        self.init(
            margin: request.margin ?? 0,
            steps: steps?.sorted { ($0.start, $0.period ?? "") < ($1.start, $1.period ?? "") }
                ?? [step(nil, plan.scenes.compactMap(\.acquired))],
            inputs: plan.layers, periods: periods?.map(\.withoutTasks))
        readsBeyondGrid = request.fields != nil && request.area == nil && request.like == nil
        chunk = request.chunk
        isPadded = request.pad
        allowance = request.functionMemory.map { Int($0 * 1e6) }
        timeout = request.functionTimeout ?? timeout
    }
}

extension MosaicPeriod {
    /// The period without the numbers of its tasks.
    var withoutTasks: MosaicPeriod {
        var period = self
        period.taskCount = 0
        period.taskNumbers = nil
        return period
    }
}
