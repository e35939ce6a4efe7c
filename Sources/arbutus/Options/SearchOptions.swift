import ArgumentParser
import Basics
import Requests
import Services

/// The options that choose a catalogue and search it for scenes.
struct SearchOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Search for scenes within --bbox, --corners or --clip, either on the cluster's nodes (nodes) or "
                + "in a catalogue (earth-search, planetary-computer, cdse, earthdaily, or the URL of a STAC "
                + "API). Repeat the option to add catalogues; each supplies only the acquisitions that the "
                + "earlier ones lack.",
            valueName: "service"),
        completion: .list([SceneQuery.nodes] + SceneService.builtIn.map(\.name)))
    var stac: [String] = []

    @Flag(
        help:
            """
            Same as --stac earthdaily. Uses EarthDaily's mosaics, or its clearest scenes where there is \
            no mosaic.
            """
    )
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

    /// Overrides the search of a request with the options that were given.
    ///
    /// - Throws: `RequestError` for an invalid value, or a search option without a catalogue.
    func apply(to request: inout MosaicRequest) throws {
        if earthdaily, let stac = stac.first, stac != SceneQuery.earthDaily {
            throw RequestError("--earthdaily and --stac \(stac) both choose a service; use one of them")
        }
        let service = earthdaily ? SceneQuery.earthDaily : stac.first
        let given = filter.given
        if !request.scenes.isEmpty { try filter.apply(to: &request) }
        let hasOnlyPaths = service == nil && request.search == nil && !request.scenes.isEmpty
        guard service != nil || given != nil, !hasOnlyPaths || filter.givenForSearch != nil else { return }
        guard var query = service.map(SceneQuery.init) ?? request.search else {
            throw RequestError(
                "\((hasOnlyPaths ? filter.givenForSearch : given) ?? "it") needs a catalogue to search; "
                    + "choose one with --stac, such as "
                    + "--stac earth-search")
        }
        if service != nil, let old = request.search, old.stac == service { query = old }
        if stac.count > 1 { query.also = Array(stac.dropFirst()) }
        try filter.apply(to: &query)
        // Stored search results are stale once the query changes.
        if query != request.search { request.found = nil }
        request.search = query
    }
}
