import Basics
import Hummingbird
import Requests

// The routes behind the form for new jobs. They validate its fields and list its choices: indices, true
// colour and bands, compositing methods, periods, mask classes and colour maps. The only lists of these are
// in `OutputLayer`, `SelectionRule`, `PeriodRule`, `CloudMask` and `Colormap`.

extension WebServer {
    func addIndexRoutes(to router: Router<BasicRequestContext>) {
        router.get("indices") { _, _ in
            var request = MosaicRequest()
            request.indices = OutputLayer.builtInNames
            let bands = request.indices.map { ($0, FormulaNames.defaultBands(of: $0)) }
            return try Self.json(
                FormAnswer(
                    indices: OutputLayer.resolve(request).map { LayerDescription($0) },
                    reflectances: Self.reflectances(),
                    selections: SelectionRule.offered.map {
                        .init(name: $0.rawValue, title: $0.title, hint: $0.hint)
                    },
                    periods: PeriodRule.allCases.map { .init(name: $0.rawValue, title: $0.title) },
                    classes: CloudMask.classTitles.enumerated().map { .init(name: "\($0)", title: $1) },
                    masked: CloudMask.defaultClasses,
                    colormaps: Colormap.allCases.map { .init(name: $0.rawValue, colours: $0.ramp) },
                    indexBands: Dictionary(uniqueKeysWithValues: bands),
                    functions: FormulaNames.functions.map {
                        .init(name: $0, title: SelectionRule(rawValue: $0)?.title ?? "")
                    }))
        }
        // The form sends one field at a time, so any error belongs to that field.
        router.post("processes/mosaic/check") { request, _ in
            var inputs = try await self.inputs(request)
            let hasNoScenes = inputs.scenes.isEmpty && inputs.found == nil && inputs.search == nil
            if hasNoScenes { inputs.scenes = ["-"] }  // Validation requires a scene.
            do {
                try inputs.validateNew()
                // Without scenes or a product, no further band names can exist.
                if hasNoScenes, inputs.product == nil {
                    try inputs.checkIdentifiers(among: Set(inputs.bands.keys))
                }
            } catch { throw Problem(.badRequest, "\(error)") }
            return Response(status: .noContent)
        }
    }

    private static func reflectances() throws -> [FormAnswer.Choice] {
        var request = MosaicRequest()
        request.indices = OutputLayer.reflectanceNames
        return try OutputLayer.resolve(request).map { .init(name: $0.name, title: $0.title) }
    }

    private struct FormAnswer: Encodable {
        let indices: [LayerDescription]
        /// True colour first, then bands.
        let reflectances: [Choice]
        let selections: [Choice]
        let periods: [Choice]
        /// The classes of the scene classification, by number.
        let classes: [Choice]
        /// The numbers of the classes that are masked by default.
        let masked: [Int]
        let colormaps: [Ramp]
        /// The bands that each index reads.
        let indexBands: [String: [String]]
        /// Only statistics over time have a title.
        let functions: [Choice]

        struct Choice: Encodable {
            let name: String
            let title: String
            /// A sentence that explains the choice.
            var hint: String?
        }

        struct Ramp: Encodable {
            let name: String
            /// The colours as `#rrggbb`, evenly spaced from low to high values.
            let colours: [String]
        }
    }
}
