public import Basics

/// Identifies the satellite and time of a scene's acquisition, so that the tiles of one pass can be grouped.
public struct Overpass: Hashable {
    /// A group of satellites that never pass over the same location within an hour, except near the poles.
    struct Constellation: Hashable {
        let name: String

        static let sentinel2 = Constellation(name: "sentinel-2")
        static let landsat = Constellation(name: "landsat")
    }

    let constellation: Constellation
    /// The satellite, such as `A` for Sentinel-2A or `8` for Landsat 8, or nil if unknown.
    let satellite: Character?
    /// Seconds since 1970, UTC.
    let time: Double
    /// The datatake ID, which distinguishes passes if the satellite is unknown.
    let datatake: String?
    package let maxDuration: Double

    /// The maximum duration of a pass in seconds. Sentinel-2 records for up to 37 minutes, and some
    /// catalogues date a tile by the start. The next pass comes after 49 minutes at the earliest.
    public static let maxDuration = 45.0 * 60

    /// Returns nil if passes cannot be inferred. Drone and geostationary images may be only minutes apart.
    package init?(_ scene: Scene) {
        guard let time = scene.acquired else { return nil }
        // Scenes that are dated only by a period in their names, such as a year, do not form one pass.
        if scene.until != nil, scene.pass == nil, scene.reading?.dates == .name { return nil }
        self.time = time
        datatake = scene.datatake
        maxDuration = scene.pass?.seconds ?? Self.maxDuration
        let named = [scene.datatake, scene.id].lazy.compactMap { $0.flatMap(Self.satellite) }.first
        if let rule = scene.pass {
            constellation = Constellation(name: rule.constellation)
            satellite = named?.satellite
            return
        }
        switch (named?.constellation, scene.sensor) {
        case (let constellation?, _): self.constellation = constellation
        case (nil, .sentinel2): constellation = .sentinel2
        case (nil, .landsat): constellation = .landsat
        case (nil, .plain), (nil, .earthDaily): return nil
        }
        satellite = named?.satellite
    }

    /// Whether the scene has a date but no time of day.
    var isDay: Bool { time.truncatingRemainder(dividingBy: 86_400) == 0 }

    /// Days since 1970.
    var day: Int { Int((time / 86_400).rounded(.down)) }

    /// Returns whether two scenes may come from the same satellite.
    func agrees(with other: Overpass) -> Bool {
        guard satellite == nil, other.satellite == nil else {
            return satellite == nil || other.satellite == nil || satellite == other.satellite
        }
        return datatake == nil || other.datatake == nil || datatake == other.datatake
    }

    /// Returns the first satellite that the names identify: `sentinel-2 A`, `landsat 8`.
    public static func satellite(named names: [String?]) -> String? {
        let found = names.lazy.compactMap { $0.flatMap(satellite) }.first { $0.satellite != nil }
        return found.flatMap { match in match.satellite.map { "\(match.constellation.name) \($0)" } }
    }

    /// Infers the satellite from a name such as `S2A_MSIL2A_…`, `T33TWM_20230815T095631`, `HLS.L30.T33TWM.…`,
    /// `LC08_L2SP_…`, `LC81910272020218LGN00` or `landsat8_july`.
    private static func satellite(in name: String) -> (constellation: Constellation, satellite: Character?)? {
        var found: (constellation: Constellation, satellite: Character?)?
        let upper = name.uppercased()
        // Letters and digits of other scripts belong to words, but name no satellite.
        let letters: [Unicode.Scalar] =
            upper.utf8.allSatisfy { $0 < 128 }
            ? upper.utf8.map { Unicode.Scalar($0) }
            : upper.map {
                $0.asciiValue.map { Unicode.Scalar($0) } ?? ($0.isLetter || $0.isNumber ? "X" : " ")
            }
        func isDigit(_ mark: Unicode.Scalar) -> Bool { mark >= "0" && mark <= "9" }
        func isLetter(_ mark: Unicode.Scalar) -> Bool { mark >= "A" && mark <= "Z" }
        for token in letters.split(whereSeparator: { !isLetter($0) && !isDigit($0) })
        where isLetter(token[token.startIndex]) {
            let marks = Array(token.prefix(9))
            switch marks[0] {
            case "S" where marks.count == 3 && marks[1] == "2" && "ABCD".unicodeScalars.contains(marks[2]):
                return (.sentinel2, Character(marks[2]))
            case "L" where marks == ["L", "3", "0"] && upper.hasPrefix("HLS"): return (.landsat, nil)
            case "L"
            where marks.count >= 4 && "COTEM".unicodeScalars.contains(marks[1])
                && marks[2...3].allSatisfy(isDigit):
                let digit = marks[2] == "0" ? marks[3] : marks[2]
                if digit >= "4", marks.count == 4 || token.count == 21 { return (.landsat, Character(digit)) }
            case "L" where marks.starts(with: "LANDSAT".unicodeScalars):
                return (.landsat, marks.last.flatMap { isDigit($0) ? Character($0) : nil })
            case "S" where marks == ["S", "2"] || marks.starts(with: "SENTINEL2".unicodeScalars):
                found = found ?? (.sentinel2, nil)
            case "T"
            where marks.count == 6 && marks[1...2].allSatisfy(isDigit) && marks[3...5].allSatisfy(isLetter):
                found = found ?? (.sentinel2, nil)
            default: break
            }
        }
        let isSentinel2 = upper.containsBytes(of: "SENTINEL-2") || upper.containsBytes(of: "SENTINEL_2")
        return found ?? (isSentinel2 ? (.sentinel2, nil) : nil)
    }
}

/// Groups scenes by satellite pass. The tiles of a pass overlap, and statistics must count such duplicate
/// observations once (Rules.md, Passes).
public struct Overpasses: Sendable {
    /// The pass number of each scene. An ungrouped scene has a unique number.
    public let numbers: [Int]

    private struct Pass {
        let number: Int
        let first: Overpass
    }

    /// The passes of a plan's scenes.
    public init(_ scenes: [Scene]) {
        var numbers = Array(scenes.indices)
        let acquisitions = scenes.enumerated().compactMap { number, scene in
            Overpass(scene).map { (number: number, pass: $0) }
        }
        for (_, acquisitions) in Dictionary(grouping: acquisitions, by: \.pass.constellation) {
            var passes: [Int: [Pass]] = [:]
            // Scenes with a time of day come first, so that scenes with only a date can join their passes.
            for (number, acquisition) in acquisitions.sorted(by: Self.precedes) {
                let near = acquisition.isDay ? [acquisition.day] : [acquisition.day - 1, acquisition.day]
                let fitting = near.flatMap { passes[$0] ?? [] }.filter {
                    $0.first.agrees(with: acquisition)
                        && (acquisition.isDay || acquisition.time - $0.first.time <= acquisition.maxDuration)
                }
                if let pass = fitting.last, !acquisition.isDay || fitting.count == 1 {
                    numbers[number] = pass.number
                } else {
                    passes[acquisition.day, default: []].append(
                        Pass(number: number, first: acquisition))
                }
            }
        }
        self.numbers = numbers
    }

    /// Returns a sort key. Within a pass, the scene with the lowest key takes precedence.
    package static func key(of scene: Scene, in crs: CRS) -> (Int, String, String) {
        let bands = scene.bands.values
        return (
            bands.contains { $0.grid.crs != crs } ? 1 : 0, scene.id, bands.map(\.file.address).min() ?? ""
        )
    }

    private static func precedes(_ a: (number: Int, pass: Overpass), _ b: (number: Int, pass: Overpass))
        -> Bool
    {
        (a.pass.isDay ? 1 : 0, a.pass.time, a.number) < (b.pass.isDay ? 1 : 0, b.pass.time, b.number)
    }

    /// Returns the compositing order. The scenes of a pass are gathered at the position of its first one, and
    /// sorted by a precedence that does not depend on the given order.
    ///
    /// - Parameter crs: the mosaic's CRS. Scenes in it need no warp, and take precedence.
    public func order(_ scenes: [Scene], in crs: CRS) -> [Int] {
        let members = Dictionary(grouping: scenes.indices, by: { numbers[$0] })
        func key(_ number: Int) -> (Int, String, String) { Self.key(of: scenes[number], in: crs) }
        var emitted: Set<Int> = []
        return scenes.indices.flatMap { number -> [Int] in
            guard emitted.insert(numbers[number]).inserted, let passScenes = members[numbers[number]] else {
                return []
            }
            return passScenes.count == 1
                ? passScenes : passScenes.map { ($0, key($0)) }.sorted { $0.1 < $1.1 }.map(\.0)
        }
    }
}
