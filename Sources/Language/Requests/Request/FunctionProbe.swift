import Basics

/// What a client learned by trying a user's function on a small window. It is part of the request, so that
/// planning needs no Python (Functions.md). The function can write anything here, so it is validated.
public struct FunctionProbe: Codable, Hashable, Sendable {
    /// A variable of the function's result.
    public struct Output: Codable, Hashable, Sendable {
        public let name: String
        /// Whether the variable has a value for each time.
        public let hasTime: Bool
        public var title, unit: String?
        /// Is true for a variable of booleans.
        public var isCondition: Bool?
        public var classes: [OutputClass]?
        /// The minimum, the 2nd and the 98th percentile, and the maximum of the window's values.
        public var quantiles: [Double]?
        public var slice: Slice?
    }

    /// Places an output in a variable that has a further dimension, such as quantiles.
    public struct Slice: Codable, Hashable, Sendable {
        public let variable, dimension: String
        /// The coordinate along that dimension, as JSON.
        public let label: String
    }

    public let outputs: [Output]
    /// The top-level modules that the function imports.
    public let imports: [String]
    /// The minor version of the client's Python, such as `3.11`. Only that version can load its pickles.
    public let python: String
    /// The hash of the imported modules that belong to no installed package.
    public let localModules: String
    /// The memory of the function's process after the probe, and what each pixel of a chunk adds to it.
    public let baseBytes, bytesPerPixel: Int
    /// The time axis of the result in seconds since 1970, if it is not that of the input.
    public var times: [Double]?
    /// The name of each file by its keyword, which the inline data of a request lacks.
    public var fileNames: [String: String]?
    /// The names of the sample's scene properties. It is nil unless the function takes them.
    public var properties: [String]?
    /// The warnings of a probe that a node has run. A client shows those of its own probe at once.
    public var warnings: [String]?

    /// - Throws: `RequestError` for a name, a text or a size that no probe reports.
    public func validate() throws {
        guard (1...OutputLayer.maximumCount).contains(outputs.count),
            Set(outputs.map(\.name)).count == outputs.count
        else {
            throw RequestError(
                "the function returns \(outputs.count) variables; "
                    + "a job needs 1 to \(OutputLayer.maximumCount) variables with distinct names")
        }
        for output in outputs {
            guard OutputLayer.isFileName(output.name), !RequestedOutputs.reservedNames.contains(output.name)
            else {
                throw RequestError(
                    "the function's variable \(RequestError.quoted(output.name)) cannot be used as a file "
                        + "name; rename it"
                )
            }
            let classes = output.classes ?? [OutputClass(value: 0, name: nil)]
            let slice = output.slice
            let texts: [String?] =
                [output.title, output.unit, slice?.variable, slice?.dimension, slice?.label]
                + classes.map(\.name)
            guard texts.allSatisfy({ $0.map { $0.count <= 200 && $0.allSatisfy(\.isPrintable) } ?? true }),
                (1...OutputClass.maxCount).contains(classes.count),
                Set(classes.map(\.value)).count == classes.count,
                classes.allSatisfy({ OutputClass.values.contains($0.value) }),
                output.quantiles.map({ $0.count == 4 && $0.allSatisfy { Float($0).isFinite } }) ?? true
            else {
                throw RequestError(
                    "the function's variable \(output.name) has invalid attributes; use printable strings of "
                        + "up to 200 characters, and different integers in flag_values"
                )
            }
        }
        if let times {
            guard !times.isEmpty, times.allSatisfy({ CivilDate(secondsSince1970: $0) != nil }),
                zip(times, times.dropFirst()).allSatisfy({ $0 < $1 })
            else {
                throw RequestError("the function's time axis must have ascending dates up to the year 9999")
            }
        }
        guard imports.count <= 1000, (imports + [python, localModules]).allSatisfy({ $0.utf8.count <= 200 }),
            (0...1 << 42).contains(baseBytes), (0...1 << 30).contains(bytesPerPixel)
        else { throw RequestError("`function_probe` is invalid; to generate it, run arbutus submit") }
    }
}

/// Identifies the variable of a function's result, and the period, that an output raster holds.
public struct FunctionResult: Codable, Hashable, Sendable {
    public let variable: String
    /// The name of the period, or nil if the variable has one raster.
    public let period: String?
    /// Whether the variable has the dimension of time, which has one entry in a job without periods.
    public let hasTime: Bool

    public init(variable: String, period: String?, hasTime: Bool) {
        self.variable = variable
        self.period = period
        self.hasTime = hasTime
    }
}

extension OutputLayer {
    /// Creates the output for a variable of a function's result.
    ///
    /// - Parameters:
    ///   - inputs: the function's inputs. A variable that keeps the name of one also keeps its colours.
    ///   - sampled: the range of the variable's values in the probe.
    public init(
        _ output: FunctionProbe.Output, of request: MosaicRequest, inputs: [OutputLayer], sampled: ValueRange
    ) {
        let input = inputs.first { $0.name == output.name && !$0.isTrueColour }
        // Xarray copies the attributes of an input to whatever is computed from it.
        let isCopied = inputs.contains { $0.title == output.title && $0.name != output.name }
        let codes = output.classes?.map { Double($0.value) } ?? (output.isCondition == true ? [0, 1] : [])
        let classRange = codes.min().map { ValueRange(low: $0, high: max($0 + 1, codes.max() ?? 0)) }
        let fitting = input.flatMap {
            $0.range.low <= sampled.low && sampled.high <= $0.range.high ? $0 : nil
        }
        self.init(
            name: output.name,
            title: isCopied || output.slice != nil ? output.name : output.title ?? output.name,
            formula: .reflectance(["stored"]), formulaText: request.function ?? "",
            range: classRange ?? request.range ?? fitting?.range ?? sampled,
            basicColormap: request.colormap ?? fitting?.colormap ?? .viridis, canMaskSnow: true,
            kind: output.isCondition == true ? .condition : nil, bandUnit: output.unit)
        classes = output.classes
        result = FunctionResult(variable: output.name, period: nil, hasTime: output.hasTime)
    }

    /// The output under the name of its variable, without the period of a function's series.
    public var variable: OutputLayer {
        guard let result, result.period != nil else { return self }
        return renamed(
            result.variable, title: title.split(separator: ", ").dropLast().joined(separator: ", "))
    }
}
