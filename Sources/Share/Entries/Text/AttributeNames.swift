/// Recognises by its name which attribute of an imported file holds an entry's name, note, date and so on.
enum AttributeNames {
    enum Role: Int, CaseIterable {
        case id, name, note, date, time, creator, shared
    }

    /// The entry property that an attribute maps to. If several map to one property, the lowest rank wins.
    struct Meaning {
        var role: Role
        var rank: Int
    }

    /// How an attribute is used in an import.
    enum Use {
        case part(Meaning)
        /// A styling attribute, as QGIS and Google Earth write them; it is ignored.
        case style
        case other
    }

    /// Classifies an attribute by its name.
    static func use(_ word: String) -> Use {
        let key = word.columnKey
        if let meaning = meanings[key] ?? truncatedNames[key] { return .part(meaning) }
        return styles.contains(key) ? .style : .other
    }

    /// How suitable a column is for the entries' names, judged by its header.
    enum NameKind {
        case name
        /// The header resembles "name", as in `NAME_1`, `name_en` or `Stationsname`.
        case likeName
        /// The column holds a location or species, which several entries may share.
        case place
        /// The column holds plot codes that serve as names, as in `plot` or `parcel_no`.
        case plot
        case id
        case other
        /// The column has another role, such as date, note or styling.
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
        if plotStems.contains(where: { plot in ([""] + idSuffixes).contains { stem == plot + $0 } }) {
            return .plot
        }
        let isID = idSuffixes.contains { stem.hasSuffix($0) } || stem.hasPrefix("gid")
        return isID ? .id : .other
    }

    private static let nameStems = ["name", "label", "titel", "title", "bezeichn", "nombre"]
    private static let plotStems = [
        "plot", "subplot", "parcel", "parcelle", "parcela", "parzelle", "field", "schlag", "stand", "site",
        "station", "transect", "quadrat", "sample", "point", "tree", "trap",
    ]
    private static let idSuffixes = ["id", "code", "nr", "nummer", "number", "no", "num", "key"]

    private static let meanings: [String: Meaning] = {
        var meanings: [String: Meaning] = [:]
        for (role, list) in namesByRole {
            for (rank, word) in list.split(separator: " ").enumerated() {
                meanings[String(word)] = Meaning(role: role, rank: rank)
            }
        }
        return meanings
    }()

    /// The known names of more than ten letters, truncated as in a Shapefile.
    private static let truncatedNames: [String: Meaning] = {
        let long = meanings.filter { (11...12).contains($0.key.count) }
        return Dictionary(long.map { (String($0.key.prefix(10)), $0.value) }) { one, other in
            one.rank < other.rank ? one : other
        }
    }()

    private static let names = [
        "name", "title", "label", "titel", "bezeichnung", "nom", "nombre", "nome", "naam", "navn", "namn",
        "nazwa", "sitename", "placename", "pointname", "waypoint", "standort",
    ]

    private static let namesByRole: [(Role, String)] = [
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
