public import Basics

/// Validates a request before it is planned.
extension MosaicRequest {
    /// Checks everything about a request that can be said without opening a file.
    ///
    /// - Throws: `RequestError` for the first value that no mosaic can be made with.
    public func validate() throws {
        if let title { try checkTitle(title) }
        try checkScenes()
        try checkResultInputs()
        guard !hasRelativeDates else {
            throw RequestError("`datetime` cannot end now here; give fixed dates")
        }
        try checkSearch()
        try checkBands()
        try area?.validate()
        if let clipPath { try checkAddress(clipPath, called: "clip file") }
        if let clip, clip.utf8.count > Self.largestClip {
            throw RequestError(
                "the clip takes \(clip.utf8.count >> 20) MiB, but the limit for a request is "
                    + "\(Self.largestClip >> 20) MiB; simplify it, or give the path of a file")
        }
        try checkFields()
        for option in RequestOption.all { try option.check(self) }
        try checkSheets()
        try checkMask()
        try checkTime()
        try checkLayers()
        try checkModels()
        try checkFunction()
        guard crs?.utf8.count ?? 0 <= 16 << 10 else {
            throw RequestError("`crs` is longer than 16 KiB; use EPSG:…")
        }
        if let crs, crs.isEmpty || crs.utf8.contains(0) {
            throw RequestError(
                "`crs` \(RequestError.quoted(crs)) is not a valid CRS; use EPSG:… or WKT")
        }
        _ = try neededBands()
        try checkAreas()
    }

    /// The maximum number of scenes in one plan.
    public static let maxScenes = 100_000

    /// The maximum size of an inline clip geometry in bytes.
    private static let largestClip = 4 << 20

    /// Validates a newly submitted request. Stored jobs skip the extra checks, which earlier releases lacked.
    ///
    /// - Throws: `RequestError` with the first value that makes no sense.
    public func validateNew() throws {
        if let title, title.allSatisfy(\.isWhitespace) {
            throw RequestError("`title` is blank; write a title or leave it out")
        }
        guard margin == nil || function != nil else {
            throw RequestError("`margin` applies only to a Python function; add `function=FILE.py:NAME`")
        }
        try validate()
    }

    private func checkTitle(_ title: String) throws {
        guard title.count <= 200 else {
            throw RequestError("the title has \(title.count) characters; use at most 200")
        }
        guard title.allSatisfy(\.isPrintable) else {
            throw RequestError(
                "the title \(RequestError.quoted(title)) contains control characters; remove them")
        }
    }

    private func checkScenes() throws {
        guard !scenes.isEmpty || items != nil || search != nil || found?.isEmpty == false else {
            throw RequestError(
                "the request has no scenes; give SAFE folders or files, such as `scenes=PATH`")
        }
        let count = scenes.count + (items?.count ?? 0) + (found?.count ?? 0)
        guard count <= Self.maxScenes else {
            throw RequestError("the request has \(count) scenes; a job takes at most \(Self.maxScenes)")
        }
        var seen: Set<String> = []
        for scene in scenes {
            try checkAddress(scene, called: "scene")
            guard seen.insert(scene).inserted else {
                throw RequestError("scene \(RequestError.quoted(scene)) is given twice; remove one")
            }
        }
    }

    private func checkSearch() throws {
        try search?.validate()
        try SceneQuery.check(maxCloud: maxCloud)
        for scene in found ?? [] { try scene.validate(foundBy: search) }
        guard search == nil || found != nil || area != nil || clip != nil || fields != nil || like != nil
        else {
            throw RequestError("a search needs an area; give a bounding box, two corners, a clip or fields")
        }
    }

    func checkAddress(_ address: String, called kind: String) throws {
        guard !address.isEmpty else { throw RequestError("the path of a \(kind) is empty; give its path") }
        guard address.utf8.count <= 8192, !address.utf8.contains(0) else {
            throw RequestError(
                "invalid path \(RequestError.quoted(address)) for a \(kind): it is longer than 8192 "
                    + "bytes or contains a NUL byte")
        }
    }

    /// The maximum size of an inline product profile.
    public static let maxProfileBytes = 32 << 10

    private func checkBands() throws {
        if let product, !(1...Self.maxProfileBytes).contains(product.utf8.count) {
            throw RequestError(
                "`product` is empty, or longer than \(Self.maxProfileBytes >> 10) KiB; give a name or a "
                    + "profile")
        }
        for (name, number) in bands.sorted(by: { $0.key < $1.key }) {
            guard FormulaNames.isName(name) else {
                throw RequestError(
                    "`bands` name \(RequestError.quoted(name)) cannot be used in an expression; use red, "
                        + "nir, \(BandName.classification), or up to 40 characters from a-z, 0-9 and _")
            }
            guard (1...65535).contains(number) else {
                throw RequestError(
                    "`bands` \(name)=\(number) is invalid; bands of a file are numbered from 1 to 65535")
            }
        }
    }

    private func checkMask() throws {
        if case .classes(let classes) = mask { try MaskRule.check(classes, areCustomValues: maskFile != nil) }
        guard let maskFile else {
            guard maskKind == nil else {
                throw RequestError("`mask_kind` applies only to custom masks; set `mask_file`, too")
            }
            return
        }
        try checkAddress(maskFile, called: "mask")
        guard mask != .none else {
            throw RequestError(
                "`mask=none` turns masking off, so `mask_file` has no effect; leave one of them out")
        }
    }

    private func checkSheets() throws {
        try sheet?.validate()
        guard sheets == nil || !makesTables else {
            throw RequestError(
                "`sheets` applies only to mosaics, but `\(tableKey)` makes tables; leave one of them out")
        }
    }
}

extension ValueRange {
    /// - Throws: `RequestError` if the range is unusable as a colour range.
    package func validate() throws {
        guard low < high, low.isFinite, high.isFinite else {
            throw RequestError(
                "`range` \(RequestError.formatted(low)),\(RequestError.formatted(high)) is empty; use "
                    + "LO,HI with LO below HI")
        }
        // Colours are computed in float32 (Outputs.md, Images).
        guard (Float(high) - Float(low)).isNormal else {
            throw RequestError(
                "`range` \(low),\(high) is too narrow or too wide for a colour map; use two limits LO,HI "
                    + "that are distinct as float32 numbers")
        }
    }
}

extension Area {
    /// - Throws: `RequestError` when the corners lie outside the globe or enclose nothing.
    public func validate() throws {
        let shown = [west, south, east, north].map(RequestError.formatted).joined(separator: ",")
        guard (-90...90).contains(south), (-90...90).contains(north) else {
            throw RequestError(
                "area \(shown) is not on the globe: latitudes range from -90 to 90 (order: "
                    + "W,S,E,N in degrees)")
        }
        guard (-180...180).contains(west), (-180...180).contains(east) else {
            throw RequestError(
                "area \(shown) is not on the globe: longitudes range from -180 to 180; to cross "
                    + "the 180° meridian, use west > east")
        }
        guard south < north else {
            throw RequestError("area \(shown) is empty: south is not below north (order: W,S,E,N)")
        }
        guard west <= east || unwrappedEast - west <= 270 else {
            throw RequestError(
                "area \(shown) spans more than 270°; check the order west,south,east,north")
        }
        guard unwrappedEast > west else {
            throw RequestError("area \(shown) is empty: west equals east (order: W,S,E,N)")
        }
    }
}

extension MaskRule {
    /// - Parameter areCustomValues: whether the list has values of a user's mask, and not SCL classes.
    /// - Throws: `RequestError` if the list is empty, repeats a class or has an invalid SCL class.
    static func check(_ classes: [Int], areCustomValues: Bool = false) throws {
        guard !classes.isEmpty else {
            throw RequestError("the mask has no classes; use none to mask nothing")
        }
        for item in classes where !(areCustomValues ? 0...65_535 : CloudMask.namableClasses).contains(item) {
            guard !areCustomValues else {
                throw RequestError("`mask` \(item) is not a valid mask value; use 0 to 65535")
            }
            throw RequestError(
                "mask class \(item) does not exist; SCL classes range from 0 to 12, and higher "
                    + "values are always masked (\(QualityFlags.meaning))")
        }
        guard Set(classes).count == classes.count else {
            throw RequestError("the mask lists a class twice; name each once")
        }
    }
}
