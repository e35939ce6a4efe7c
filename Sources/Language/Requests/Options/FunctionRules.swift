import Basics

/// Validates the options of a user's Python function (Functions.md).
extension MosaicRequest {
    /// The widest margin. A chunk with this margin has four times the pixels of one without.
    public static let maxMargin = Grid.blockEdge / 2
    /// The sides that a chunk may have. The largest is that of a task.
    public static let chunkSides = 16...Grid.blockEdge
    /// The limit for the function's code and files in a submitted request, which carries them in Base64.
    public static let maxFunctionBytes = 45 << 20
    /// The default time limit for one chunk, in seconds.
    public static let defaultFunctionTimeout = 1800.0

    /// The error message for a function whose outputs no client has found out.
    public static let lacksProbe =
        "the request lacks `function_probe`; submit the job from the Python module, or run arbutus submit"

    /// Whether failed tasks may leave gaps. A function's never do, because its errors are the user's to fix.
    public var allowsGaps: Bool { onError == .partial && function == nil }

    /// Whether scenes keep the properties of their items. A margin without a function asks for a function's
    /// input.
    public var needsItemProperties: Bool {
        functionProbe.map { $0.properties != nil } ?? (function != nil || margin != nil)
    }

    /// The request for a sample of the function's input.
    public var asFunctionInput: MosaicRequest {
        var request = self
        request.margin = margin ?? 0
        return request
    }

    /// - Throws: `RequestError` if a job would ignore the options of chunks. A request for a sample may have
    ///   them.
    public func checkChunkOptions() throws {
        guard function == nil, chunk != nil || pad != nil else { return }
        throw RequestError(
            "`\(chunk != nil ? "chunk" : "pad")` applies only to a Python function; "
                + "add `function=FILE.py:NAME`"
        )
    }

    /// The request for the function's input alone.
    public var withoutFunction: MosaicRequest {
        var request = self
        request.function = nil
        request.functionCode = nil
        request.functionProbe = nil
        request.functionArguments = nil
        request.functionFiles = nil
        request.functionMemory = nil
        request.functionTimeout = nil
        if function != nil { request.type = nil }
        // The job groups by an output of the function, which its input lacks.
        if function != nil, by != nil {
            request.by = nil
            request.columns = columns ?? ["area"]
        }
        return request
    }

    /// - Throws: `RequestError` if the function's options are invalid, or do not fit the others.
    func checkFunction() throws {
        guard let function else {
            let given = [
                (functionCode != nil, "function_code"), (functionProbe != nil, "function_probe"),
                (functionArguments != nil, "function_args"), (functionFiles != nil, "function_files"),
                (functionMemory != nil, "function_memory"), (functionTimeout != nil, "function_timeout"),
            ]
            for (isGiven, key) in given where isGiven {
                throw RequestError("`\(key)` applies only to a Python function; add `function=FILE.py:NAME`")
            }
            return
        }
        let name = function.split(separator: ":", omittingEmptySubsequences: false).last ?? ""
        guard Self.isPythonName(name), function.utf8.count <= 4096, function.allSatisfy(\.isPrintable),
            functionCode != nil || function.contains(":") && !function.hasPrefix(":")
        else {
            throw RequestError(
                "invalid value \(RequestError.quoted(function)) for `function`: use a file and the name of "
                    + "a function in it, such as methods.py:smooth")
        }
        let keywords = (functionArguments ?? [:]).keys.sorted() + (functionFiles ?? [:]).keys.sorted()
        for keyword in keywords
        where !Self.isPythonName(keyword[...]) || keywords.count(where: keyword.elementsEqual) > 1 {
            throw RequestError(
                "the function's argument \(RequestError.quoted(keyword)) is given twice, or is not a valid "
                    + "name in Python")
        }
        guard !provenance else {
            throw RequestError(
                "`provenance` records the source scene of each pixel, but a function's result has no "
                    + "source scene; "
                    + "leave out `provenance` or `function`"
            )
        }
        try functionProbe?.validate()
    }

    private static func isPythonName(_ text: Substring) -> Bool {
        (1...200).contains(text.count) && text.first?.isNumber == false
            && text.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
    }
}

extension RequestOption {
    static let function: [Self] = [
        Self(
            "function", \.function, .text(), Flag(.function, "file:name", completion: .files(["py"])),
            help: """
                Run this Python function on each chunk of the outputs, such as methods.py:smooth. The \
                function receives an xarray Dataset, and its result is written instead of the outputs.
                """),
        Self(
            "margin", \.margin,
            .count(of: "pixels", #""minimum": 0, "maximum": \#(MosaicRequest.maxMargin)"#).validating {
                (0...MosaicRequest.maxMargin).contains($0)
                    ? nil : "\($0) is out of range; use 0 to \(MosaicRequest.maxMargin) pixels"
            }, Flag(.function, "pixels"),
            help: "Number of extra pixels that the function receives on each side of a chunk (default: 0)."),
        Self(
            "chunk", \.chunk,
            .count(of: "pixels", #""minimum": 16, "maximum": 512"#).validating {
                MosaicRequest.chunkSides.contains($0) ? nil : "\($0) is out of range; use 16 to 512 pixels"
            }, Flag(.function, "pixels"),
            help: "Width and height of the function's chunks without their margin (default: 512)."),
        Self(
            "pad", \.pad, .present, Flag(.function),
            help: "Pad every chunk with NaN to its full size and margin, as neural networks need."),
        Self(
            "function_args", \.functionArguments,
            .json("object", limits: #""additionalProperties": {"type": "string"}"#).repeated { texts in
                try texts.reduce(into: [:]) { all, text in
                    guard let pair = NamedExpression(text),
                        all.updateValue(pair.formula, forKey: pair.name) == nil
                    else {
                        throw RequestError(
                            "invalid value \(RequestError.quoted(text)) for `function_args`: write "
                                + "NAME=VALUE, such as window=7, and give each name once")
                    }
                }
            }, Flag(.function, "name=value", name: "function-arg"),
            help:
                "Pass a keyword argument to the function; repeatable. The value is read as a Python literal, "
                + "such as 7 or [1, 2], or otherwise as a string."
        ),
        Self(
            "function_files", \.functionFiles,
            .files(of: "function_files", like: "model=svm.pkl", atMost: 64),
            Flag(.function, "name=file", name: "function-file"),
            help:
                "Pass a file to the function; repeatable. The keyword argument NAME receives the path of a "
                + "read-only copy with the same file name."
        ),
        Self(
            "function_memory", \.functionMemory, .number(of: "MB", in: 64...4_000_000), Flag(.function, "mb"),
            help:
                "Limit of the function's memory in addition to its chunk, in MB (default: what is free)."
        ),
        Self(
            "function_timeout", \.functionTimeout, .number(of: "seconds", in: 1...604_800),
            Flag(.function, "seconds"),
            help: "Time limit of the function for one chunk, in seconds (default: 1800)."),
        Self(
            "function_code", \.functionCode, .text(),
            help:
                "Set by clients: the function's source code or pickle, prefixed with "
                + "\(PlannedModel.inlinePrefix)"
        ),
        Self(
            "function_probe", \.functionProbe, .json("object"),
            help: "Set by clients: the function's outputs, imports and memory."),
    ]
}
