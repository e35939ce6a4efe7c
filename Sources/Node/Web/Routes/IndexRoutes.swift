import Hummingbird
import Mosaic

// What a form offers: the indices that every node can compute, true colour and bands, the rules for
// overlapping scenes, periods, classes to mask and colour maps. `SpectralIndex`, `SelectionRule`,
// `PeriodRule`, `CloudMask` and `Colormap` have the only lists.

extension WebServer {
    func addIndexRoutes(to router: Router<BasicRequestContext>) {
        router.get("indices") { _, _ in
            var request = MosaicRequest()
            request.indices = SpectralIndex.builtInNames
            return try Self.json(
                FormAnswer(
                    indices: SpectralIndex.resolve(request).map { IndexAnswer($0) },
                    reflectances: Self.reflectances(),
                    selections: SelectionRule.offered.map {
                        .init(name: $0.rawValue, title: $0.title, hint: $0.hint)
                    },
                    periods: PeriodRule.allCases.map { .init(name: $0.rawValue, title: $0.title) },
                    classes: CloudMask.classTitles.enumerated().map { .init(name: "\($0)", title: $1) },
                    masked: CloudMask.defaultClasses,
                    colormaps: Colormap.allCases.map { .init(name: $0.rawValue, colours: $0.ramp) }))
        }
        // One field of a form at a time: whatever is wrong is wrong with that field.
        router.post("processes/mosaic/check") { request, _ in
            var inputs = try await self.inputs(request)
            let isBare = inputs.scenes.isEmpty && inputs.found == nil && inputs.search == nil
            if isBare { inputs.scenes = ["-"] }
            do {
                try inputs.validateNew()
                // Nothing says that there are bands under other names.
                if isBare, inputs.product == nil { try inputs.checkWords(among: Set(inputs.bands.keys)) }
            } catch { throw Problem(.badRequest, "\(error)") }
            return Response(status: .noContent)
        }
    }

    private static func reflectances() throws -> [FormAnswer.Choice] {
        var request = MosaicRequest()
        request.indices = SpectralIndex.reflectanceNames
        return try SpectralIndex.resolve(request).map { .init(name: $0.name, title: $0.title) }
    }

    private struct FormAnswer: Encodable {
        let indices: [IndexAnswer]
        /// True colour first, then bands.
        let reflectances: [Choice]
        let selections: [Choice]
        let periods: [Choice]
        /// Of a scene's classification, by number.
        let classes: [Choice]
        /// The numbers of the classes that are hidden unless a request says otherwise.
        let masked: [Int]
        let colormaps: [Ramp]

        struct Choice: Encodable {
            let name: String
            let title: String
            /// What it does, as a sentence.
            var hint: String?
        }

        struct Ramp: Encodable {
            let name: String
            /// From low to high, evenly spaced: `#rrggbb`.
            let colours: [String]
        }
    }
}
