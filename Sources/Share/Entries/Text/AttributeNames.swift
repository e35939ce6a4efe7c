/// What columns, properties and elements are called that hold an entry's name, note, date and so on.
enum FieldWords {
    enum Role: Int, CaseIterable {
        case id, name, note, date, time, creator, shared
    }

    /// The part of an entry that a field holds; of several the lower rank wins.
    struct Meaning {
        var role: Role
        var rank: Int
    }

    /// What becomes of a field.
    enum Use {
        case part(Meaning)
        /// How a map draws something; QGIS and Google Earth write such fields.
        case style
        case other
    }

    /// What becomes of a field with this name.
    static func use(_ word: String) -> Use {
        let key = word.columnKey
        if let meaning = meanings[key] ?? cutOff[key] { return .part(meaning) }
        return styles.contains(key) ? .style : .other
    }

    /// How well a column may name entries, by what it is called.
    enum NameKind {
        case name
        /// `NAME_1`, `name_en`, `Stationsname`.
        case likeName
        /// Where or what something is; several entries may share it.
        case place
        /// `plot`, `parcel_no`: its codes are what people call the places.
        case plot
        case id
        case other
        /// It is the date, the note, or how something is drawn.
        case never
    }

    static func nameKind(_ word: String) -> NameKind {
        switch use(word) {
        case .part(let meaning) where meaning.role == .name:
            return meaning.rank < names.count ? .name : .place
        case .part(let meaning) where meaning.role == .id: return .id
        case .part, .style: return .never
        case .other: break
        }
        let key = word.columnKey
        let stem = String(key.reversed().drop(while: \.isNumber).reversed())
        let isNamed =
            nameStems.contains { stem.hasPrefix($0) || stem.hasSuffix($0) }
            && !["file", "layer", "folder", "user"].contains { stem.hasPrefix($0) }
        if isNamed { return .likeName }
        if plots.contains(where: { plot in ([""] + idEnds).contains { stem == plot + $0 } }) { return .plot }
        let isID = idEnds.contains { stem.hasSuffix($0) } || stem.hasPrefix("gid")
        return isID ? .id : .other
    }

    private static let nameStems = ["name", "label", "titel", "title", "bezeichn", "nombre"]
    private static let plots = [
        "plot", "subplot", "parcel", "parcelle", "parcela", "parzelle", "field", "schlag", "stand", "site",
        "station", "transect", "quadrat", "sample", "point", "tree", "trap",
    ]
    private static let idEnds = ["id", "code", "nr", "nummer", "number", "no", "num", "key"]

    private static let meanings: [String: Meaning] = {
        var meanings: [String: Meaning] = [:]
        for (role, list) in words {
            for (rank, word) in list.split(separator: " ").enumerated() {
                meanings[String(word)] = Meaning(role: role, rank: rank)
            }
        }
        return meanings
    }()

    /// Words of more than ten letters as Shapefiles cut them off.
    private static let cutOff: [String: Meaning] = {
        let long = meanings.filter { (11...12).contains($0.key.count) }
        return Dictionary(long.map { (String($0.key.prefix(10)), $0.value) }) { one, other in
            one.rank < other.rank ? one : other
        }
    }()

    private static let names = [
        "name", "title", "label", "titel", "bezeichnung", "nom", "nombre", "nome", "naam", "navn", "namn",
        "nazwa", "sitename", "placename", "pointname", "waypoint", "standort",
    ]

    private static let words: [(Role, String)] = [
        (.id, "id uuid guid globalid entryid"),
        (
            .name,
            names.joined(separator: " ")
                + " commonname scientificname species site place ort placeguess location"
        ),
        (
            .note,
            "note notes description desc comment comments cmt remark remarks beschreibung bemerkung "
                + "bemerkungen notiz notizen kommentar popupcontent snippet"
        ),
        (
            .date,
            "date datetime observed observedon eventdate dateobserved observationdate dateandtime timestamp "
                + "when datum acquired begin begintime createdate creationdate createdat created"
        ),
        (.time, "time uhrzeit zeit eventtime timeobserved observationtime"),
        (.creator, "creator author observer recordedby autor beobachter username user createdby editor"),
        (.shared, "shared"),
    ]

    private static let styles: Set<String> = [
        "markercolor", "markersize", "markersymbol", "stroke", "strokewidth", "strokeopacity", "fill",
        "fillopacity", "styleurl", "stylehash", "stylemaphash", "icon", "iconopacity", "iconcolor",
        "iconscale", "tessellate", "extrude", "visibility", "altitudemode", "draworder",
    ]
}
