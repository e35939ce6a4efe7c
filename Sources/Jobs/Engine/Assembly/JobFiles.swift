import Plans
import Requests

// Lists a job's input and output files, so that stale outputs are removed and no input is overwritten.

extension RenderPlan {
    /// The names of all files that a job with these outputs could write, under any options. An earlier job's
    /// files with these names are stale and are removed.
    var outputNames: [String] {
        let kinds =
            [".tif", ".qml"]
            + ["", ".3857"].flatMap { kind in [".png", ".pgw", ".png.aux.xml"].map { kind + $0 } }
        let tables = Set(plan.variables.map(\.name) + plan.tableNames).sorted()
        var names = plan.outputs.flatMap { layer in kinds.map { layer.name + $0 } }
        names += tables.flatMap { ["\($0).csv", "\($0).csvt"] }
        names += ["mosaic.json", "provenance.json"]
        return names + (0..<plan.mosaicCount).map { ProvenanceRaster.name(plan.period(ofMosaic: $0)) }
    }

    /// The known input files: the scenes' bands and the files that the request names.
    var filesRead: [String] {
        let bands = plan.scenes.flatMap(\.addresses) + plan.auxiliaryBands.flatMap(\.addresses)
        return bands + request.scenes + request.rasterPaths
            + (plan.functionProgram?.files.values.map(\.source).filter(PlannedModel.isAddress) ?? [])
            + [request.clipPath, request.fieldsPath].compactMap { $0 }
    }
}
