/// When which satellite took a scene, as far as the scene tells it: what neighbouring tiles of one pass have
/// in common.
public struct Overpass: Hashable {
    /// Satellites that are never over one place within an hour, except near the poles.
    struct Constellation: Hashable {
        let name: String

        static let sentinel2 = Constellation(name: "sentinel-2")
        static let landsat = Constellation(name: "landsat")
    }

    let constellation: Constellation
    /// `A` of S2A, `8` of Landsat 8; nil: one of the constellation.
    let satellite: Character?
    /// Seconds since 1970, UTC.
    let time: Double
    /// Tells passes apart where nothing names their satellites.
    let datatake: String?
    let longest: Double

    /// The longest pass: a Sentinel-2 takes pictures for up to 37 minutes on end, and some catalogues date a
    /// tile by the beginning of that. Another pass comes after 49 minutes at the earliest.
    public static let longest = 45.0 * 60

    /// nil where nobody can say which scenes belong together: pictures of drones and of satellites that stand
    /// still may follow each other in minutes.
    init?(_ scene: Scene) {
        guard let time = scene.acquired else { return nil }
        // A year in a name does not make one pass of all the scenes that have it.
        if scene.until != nil, scene.pass == nil, scene.reading?.dates == .name { return nil }
        (self.time, datatake, longest) = (time, scene.datatake, scene.pass?.seconds ?? Self.longest)
        let named = [scene.datatake, scene.id].lazy.compactMap { $0.flatMap(Self.satellite) }.first
        if let rule = scene.pass {
            (constellation, satellite) = (Constellation(name: rule.constellation), named?.satellite)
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

    /// Whether the scene tells the day alone.
    var isDay: Bool { time.truncatingRemainder(dividingBy: 86_400) == 0 }

    /// The number of the day.
    var day: Int { Int((time / 86_400).rounded(.down)) }

    /// Whether two scenes may be one satellite's.
    func agrees(with other: Overpass) -> Bool {
        guard satellite == nil, other.satellite == nil else {
            return satellite == nil || other.satellite == nil || satellite == other.satellite
        }
        return datatake == nil || other.datatake == nil || datatake == other.datatake
    }

    /// The satellite that the first of some names speaks of: `sentinel-2 A`, `landsat 8`.
    public static func satellite(named names: [String?]) -> String? {
        let found = names.lazy.compactMap { $0.flatMap(satellite) }.first { $0.satellite != nil }
        return found.flatMap { own in own.satellite.map { "\(own.constellation.name) \($0)" } }
    }

    /// What a name says: `S2A_MSIL2A_…`, `T33TWM_20230815T095631`, `HLS.L30.T33TWM.…`, `LC08_L2SP_…`,
    /// `LC81910272020218LGN00`, `landsat8_july`.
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

/// The scenes that show one pass of a satellite. Tiles and rows of a pass overlap, and show the same light
/// there more than once: rules that weigh scenes against each other count it once (Compositing.md, Passes).
public struct Overpasses: Sendable {
    /// For each scene the number of its pass; those of scenes that stand alone are nobody else's.
    public let numbers: [Int]

    private struct Pass {
        let number: Int
        let first: Overpass
    }

    /// The passes of a plan's scenes.
    public init(_ scenes: [Scene]) {
        var numbers = Array(scenes.indices)
        let looks = scenes.enumerated().compactMap { number, scene in
            Overpass(scene).map { (number: number, pass: $0) }
        }
        for (_, looks) in Dictionary(grouping: looks, by: \.pass.constellation) {
            var passes: [Int: [Pass]] = [:]
            // Scenes that know the time come first: those that know the day join them.
            for (number, look) in looks.sorted(by: Self.precedes) {
                let near = look.isDay ? [look.day] : [look.day - 1, look.day]
                let fitting = near.flatMap { passes[$0] ?? [] }.filter {
                    $0.first.agrees(with: look) && (look.isDay || look.time - $0.first.time <= look.longest)
                }
                if let pass = fitting.last, !look.isDay || fitting.count == 1 {
                    numbers[number] = pass.number
                } else {
                    passes[look.day, default: []].append(
                        Pass(number: number, first: look))
                }
            }
        }
        self.numbers = numbers
    }

    /// Within a pass, the scene with the lowest key counts.
    static func key(of scene: Scene, in crs: CRS) -> (Int, String, String) {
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

    /// The scenes in the order in which they are laid: those of a pass behind its first one, and among them
    /// the one first that counts where several have a value. Which that is does not depend on the given
    /// order.
    ///
    /// - Parameter crs: the mosaic's. Scenes in it need no warp, and go before others.
    public func order(_ scenes: [Scene], in crs: CRS) -> [Int] {
        let members = Dictionary(grouping: scenes.indices, by: { numbers[$0] })
        func key(_ number: Int) -> (Int, String, String) { Self.key(of: scenes[number], in: crs) }
        var laid: Set<Int> = []
        return scenes.indices.flatMap { number -> [Int] in
            guard laid.insert(numbers[number]).inserted, let own = members[numbers[number]] else { return [] }
            return own.count == 1 ? own : own.map { ($0, key($0)) }.sorted { $0.1 < $1.1 }.map(\.0)
        }
    }
}

extension MosaicPlan {
    /// The passes that the scenes show; nil where no output counts them.
    public var overpasses: Overpasses? {
        hasTimeFormulas || rules.select.countsPasses ? Overpasses(scenes) : nil
    }
}
