import ArgumentParser
import Mosaic
import Services

/// Scenes that are to be found, by place and date.
struct SearchOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Find scenes in --bbox, --corners or --clip: on the nodes of the cluster (nodes) or "
                + "in a catalogue (earth-search, planetary-computer, cdse, earthdaily, or the address "
                + "of a STAC API). Repeat it for catalogues that fill the passes that those before lack.",
            valueName: "service"),
        completion: .list([SceneQuery.nodes] + SceneService.builtIn.map(\.name)))
    var stac: [String] = []

    @Flag(help: "Same as --stac earthdaily: its mosaics, or its clearest scenes where it has none.")
    var earthdaily = false

    @OptionGroup
    var filter: FilterOptions

    @Option(
        help: ArgumentHelp(
            "Settings file whose sources section defines more services (default: "
                + "$XDG_CONFIG_HOME/arbutus/config.yaml, or ~/.config/arbutus/config.yaml).",
            valueName: "file"),
        completion: .file())
    var config: String?

    /// Lays the options over what a request file says.
    ///
    /// - Throws: `RequestError` for a value that cannot be understood, or one that has no search to belong
    ///   to.
    func apply(to request: inout MosaicRequest) throws {
        if earthdaily, let stac = stac.first, stac != SceneQuery.earthDaily {
            throw RequestError("--earthdaily and --stac \(stac) both choose a service; use one of them")
        }
        let service = earthdaily ? SceneQuery.earthDaily : stac.first
        let given = filter.given
        if !request.scenes.isEmpty { try filter.apply(to: &request) }
        let isForOwn = service == nil && request.search == nil && !request.scenes.isEmpty
        guard service != nil || given != nil, !isForOwn || filter.givenForSearch != nil else { return }
        guard var query = service.map(SceneQuery.init) ?? request.search else {
            throw RequestError(
                "\((isForOwn ? filter.givenForSearch : given) ?? "it") needs a catalogue to search; "
                    + "choose one with --stac, such as "
                    + "--stac earth-search")
        }
        if service != nil, let old = request.search, old.stac == service { query = old }
        if stac.count > 1 { query.also = Array(stac.dropFirst()) }
        try filter.apply(to: &query)
        // What was found for another query is of no use for this one.
        if query != request.search { request.found = nil }
        request.search = query
    }
}
