import Mosaic

extension RenderPlan {
    /// The files that a job with these indices writes, whatever else it is asked for: what an earlier one
    /// left under these names shows other pixels, and goes.
    var outputNames: [String] {
        let kinds =
            [".tif", ".qml"]
            + ["", ".3857"].flatMap { kind in [".png", ".pgw", ".png.aux.xml"].map { kind + $0 } }
        return plan.outputs.flatMap { index in kinds.map { index.name + $0 } }
            + Set(plan.indices.map(\.name) + plan.tableNames).sorted().map { "\($0).csv" } + [
                "mosaic.json", "provenance.json",
            ]
            + (0..<plan.mosaicCount).map { ProvenanceRaster.name(plan.periods?[$0]) }
    }

    /// The files that the job reads, as far as they are named: scenes' bands, and what the request itself
    /// names.
    var filesRead: [String] {
        let bands = plan.scenes.flatMap { Array($0.bands.values) + ($0.classification.map { [$0] } ?? []) }
        return (bands + plan.layers).flatMap(\.files).map(\.address) + request.scenes + request.rasterPaths
            + [request.clipPath, request.fieldsPath].compactMap { $0 }
    }
}
