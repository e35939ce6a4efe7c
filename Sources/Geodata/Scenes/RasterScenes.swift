import Mosaic
import Raster

/// A single raster as a scene: bands by `bands`, by their descriptions, or by the file's own name.
enum RasterScenes {
    /// - Throws: `SceneError` when nothing tells which band is which.
    static func draft(
        _ info: RasterInfo, bands: [String: Int], files: SceneFiles, called address: String
    ) throws -> SceneDraft {
        let path = info.file.address
        let name = SubdatasetName(path)?.variable ?? SourceAddress.name(of: path)
        let stack = try StackBands(
            info, in: files.names(above: path), isNamed: !bands.isEmpty, called: address)
        var draft = stack.draft(id: stem(name), called: address)
        var numbers: [String: Int] = [:]
        if !bands.isEmpty {
            numbers = try checked(bands, count: info.bands.count, address)
        } else if !stack.numbers.isEmpty {
            numbers = stack.numbers
        } else if stack.owner.sensor == .earthDaily, info.bands.count >= 4 {
            numbers = ["blue": 1, "green": 2, "red": 3, "nir": 4]
            draft.warnings.append("the bands have no names; assuming blue, green, red and nir in this order")
        } else {
            let count = info.bands.count == 1 ? "its band" : "its \(info.bands.count) bands"
            throw SceneError(
                "cannot read scene \(address.onOneLine): nothing names \(count); assign them by "
                    + "number: `bands=red=1,nir=2`")
        }
        let evidence = stack.evidence
        for (band, number) in numbers {
            draft.sources[band] = SceneDraft.Source(address: path, number: number, evidence: evidence)
        }
        return draft
    }

    /// The scene of a file that holds its bands as rasters of their own: `bands=red=1` is the first.
    ///
    /// - Throws: `SceneError` when nothing tells which band is which.
    static func draft(
        _ members: [SubdatasetName], of path: String, bands: [String: Int], files: SceneFiles,
        called address: String
    ) throws -> SceneDraft {
        let name = SourceAddress.name(of: path)
        let names = members.map(\.variable)
        let stack = try StackBands(
            names, in: files.names(above: path), isNamed: !bands.isEmpty, called: address)
        var draft = stack.draft(id: stem(name), called: address)
        let numbers = bands.isEmpty ? stack.numbers : try checked(bands, count: members.count, address)
        guard !numbers.isEmpty else {
            let shown = names.prefix(8).enumerated().map { "\($0 + 1) \($1.onOneLine)" }
            throw SceneError(
                "cannot read scene \(address.onOneLine): it contains \(members.count) rasters "
                    + "(\(shown.joined(separator: ", "))\(names.count > 8 ? ", …" : "")) without band "
                    + "names; assign them by number: `bands=red=1,nir=2`")
        }
        for (band, number) in numbers.sorted(by: { $0.key < $1.key }) {
            let member = members[number - 1]
            draft.sources[band] = SceneDraft.Source(
                address: member.moved(to: path), evidence: stack.evidence)
            let layers = try files.info(member.moved(to: path)).bands.count
            guard layers > 1 else { continue }
            draft.warnings.append(
                "\(member.variable.onOneLine) has \(layers) layers, probably one per date; using the first")
        }
        return draft
    }

    private static func checked(_ bands: [String: Int], count: Int, _ address: String) throws -> [String: Int]
    {
        var result: [String: Int] = [:]
        for (name, number) in bands.sorted(by: { $0.key < $1.key }) {
            let lower = name.lowercased()
            guard
                let band = lower == BandFileName.classification
                    ? lower : BandName.common(name, sensor: .sentinel2)
            else {
                throw SceneError(
                    "`bands` has an unknown band \(name.quoted); use "
                        + "\((BandName.common + [BandFileName.classification]).joined(separator: ", "))")
            }
            guard (1...count).contains(number) else {
                throw SceneError(
                    "cannot read scene \(address.onOneLine): `bands` assigns band \(number) to "
                        + "\(name), but the file has \(count); correct `bands`")
            }
            result[band] = number
        }
        return result
    }

    private static func stem(_ name: String) -> String {
        guard let dot = name.lastIndex(of: "."), dot != name.startIndex else { return name }
        return String(name[..<dot])
    }
}
