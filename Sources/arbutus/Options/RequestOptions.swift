import ArgumentParser
import Basics
import Foundation
import Requests

/// The command-line options that make up a request. They may name a request file, whose values flags
/// override.
struct RequestOptions: ParsableArguments {
    @Argument(
        help: "Input scenes: SAFE folders or zip files, folders of band files, or rasters (same as --scene).",
        completion: .file())
    var scenes: [String] = []

    @Option(
        name: .customLong("scene"), parsing: .upToNextOption,
        help: ArgumentHelp(
            "Add a scene; repeatable. These scenes follow the positional ones, in the order given.",
            valueName: "path"),
        completion: .file())
    var moreScenes: [String] = []

    @Option(
        name: .customLong("request"),
        help: ArgumentHelp("Read the request from a JSON or YAML file; - reads stdin.", valueName: "file"),
        completion: .file())
    var requestFile: String?

    @Flag(help: "Print the request as JSON and exit.")
    var printRequest = false

    @Flag(help: "Print the JSON Schema of requests and exit.")
    var printRequestSchema = false

    @OptionGroup(title: "What to compute")
    var general: OptionFlags<GeneralGroup>

    @OptionGroup(title: "Search")
    var search: SearchOptions

    @OptionGroup(title: "Area")
    var box: BoxOptions

    @OptionGroup(title: "Area")
    var area: OptionFlags<AreaGroup>

    @OptionGroup(title: "Zonal statistics")
    var table: OptionFlags<TableGroup>

    @OptionGroup(title: "Compositing and pixel values")
    var rules: OptionFlags<RulesGroup>

    @OptionGroup(title: "Time")
    var time: OptionFlags<TimeGroup>

    @OptionGroup(title: "Python function")
    var function: OptionFlags<FunctionGroup>

    @OptionGroup(title: "Python function")
    var interpreter: FunctionOptions

    @OptionGroup(title: "Outputs")
    var outputs: OptionFlags<OutputsGroup>
}

/// The options that give a bounding box in degrees.
struct BoxOptions: ParsableArguments {
    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Bounding box in degrees. If west > east, the box crosses the 180° meridian.",
            valueName: "w,s,e,n"))
    var bbox: String?

    @Option(
        parsing: .unconditional,
        help: ArgumentHelp(
            "Bounding box given by two opposite corners, in any order.", valueName: "lat lon lat lon"))
    var corners: String?

    /// The area asked for, if any.
    func area() throws -> Area? {
        switch (bbox, corners) {
        case (nil, nil): return nil
        case (let bbox?, nil):
            let edges = try ArgumentText.numbers(bbox, option: "--bbox", form: "W,S,E,N")
            return Area(west: edges[0], south: edges[1], east: edges[2], north: edges[3])
        case (nil, let corners?):
            let numbers = try ArgumentText.numbers(corners, option: "--corners", form: "LAT,LON,LAT,LON")
            return Area(
                cornerLatitude: numbers[0], longitude: numbers[1], otherLatitude: numbers[2],
                otherLongitude: numbers[3])
        case (_?, _?):
            throw RequestError("--bbox and --corners both set the area; use one of them")
        }
    }
}

extension RequestOptions {
    /// The request that the flags and the request file make together; not yet validated.
    ///
    /// - Throws: `RequestError` for values that cannot be understood and for a file that cannot be read.
    func request() throws -> MosaicRequest { try template().resolvingDates(at: Date().timeIntervalSince1970) }

    /// The request with its dates as the user wrote them, which may be relative.
    func template() throws -> MosaicRequest {
        var request = try requestFile.map(RequestFile.read) ?? MosaicRequest()
        let filter = request.filter
        try general.apply(to: &request)
        request.models = request.models?.mapValues { HomeFolder.path($0) }
        // Stored search results are stale once the filter changes.
        if request.filter != filter, request.search != nil { request.found = nil }
        if !(scenes + moreScenes).isEmpty { request.scenes = scenes + moreScenes }
        if search.filter.given != nil,
            let date = scenes.first(where: { (try? DateRange($0)) != nil && access($0, F_OK) != 0 })
        {
            throw RequestError(
                "\(date) is not a file; for a date range, use a slash: --datetime FIRST/\(date)")
        }
        let outputNames = OutputLayer.builtInNames + BandName.common
        let strays = scenes.filter { outputNames.contains($0) && access($0, F_OK) != 0 }
        if let given = general.given["indices"], !strays.isEmpty, !strays.contains(where: given.contains) {
            throw RequestError(
                "\(strays[0]) is not a file; separate indices with commas: "
                    + "`indices=\((given + strays).joined(separator: ","))`")
        }
        request.product = try request.product.map(ProfileFile.product)
        request.area = try box.area() ?? request.area
        try area.apply(to: &request, except: ["resolution"])
        if let size = area.given["resolution"]?.last {
            request.resolution = try PixelSize.units(size, in: request.crs)
        }
        try table.apply(to: &request)
        // Temporal resampling has a different default compositing method.
        if time.given["step"] != nil, request.step == nil, request.select == .first {
            request.select = .median
        }
        try time.apply(to: &request)
        if time.given["layers"] != nil { request.layers = request.layers?.mapValues { HomeFolder.path($0) } }
        try search.apply(to: &request)
        try rules.apply(to: &request)
        // A function that is named here replaces the code and the outputs that the request file has.
        if function.given["function"] != nil {
            request.functionCode = nil
            request.functionProbe = nil
        }
        try function.apply(to: &request)
        request.functionFiles = request.functionFiles?.mapValues { HomeFolder.path($0) }
        try outputs.apply(to: &request)
        return request
    }

    /// Builds and validates the request.
    func validated() throws -> MosaicRequest {
        let request = try request()
        try request.validateNew()
        return request
    }

    /// Builds and validates the request for a command that runs its function, and reads the function's
    /// source.
    ///
    /// - Throws: `RequestError`, also if a request file names a function that the user has not allowed.
    func runnable(_ template: MosaicRequest? = nil) throws -> MosaicRequest {
        var request = try (template ?? self.template()).resolvingDates(at: Date().timeIntervalSince1970)
        try request.validateNew()
        try request.checkChunkOptions()
        if let name = request.function, function.given["function"] == nil, !interpreter.allowFunction {
            throw RequestError(
                "the request file runs the Python function \(RequestError.quoted(name)) with your "
                    + "permissions; if you trust it, add --allow-function"
            )
        }
        request.functionProbe = nil
        try request.embedFunctionSource()
        return request
    }

    /// Does what `--print-request` and `--print-request-schema` ask for.
    ///
    /// - Returns: true if either flag was given, so that the command has nothing more to do.
    func printIfRequested() throws -> Bool {
        if printRequestSchema {
            try Terminal.print(RequestSchema.text)
            return true
        }
        guard printRequest else { return false }
        let request = try template()
        // A request without scenes is a template, whose other values must still be valid.
        var complete = try request.resolvingDates(at: Date().timeIntervalSince1970)
        if complete.scenes.isEmpty { complete.scenes = ["SCENE"] }
        try complete.validateNew()
        try Terminal.print(try JSONText.of(request))
        return true
    }
}
