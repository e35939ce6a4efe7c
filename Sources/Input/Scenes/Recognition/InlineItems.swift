import Basics
import Products
import Requests

/// Reads scenes from STAC items that are embedded in a request, as when a notebook has them only in memory. A
/// draft is a scene as known from names and metadata.
enum InlineItems {
    /// - Throws: `SceneError` for a text that is not a STAC item.
    static func drafts(of request: MosaicRequest, _ files: SceneFiles, _ readOptions: ReadOptions) throws
        -> [SceneDraft]
    {
        try (request.items ?? []).enumerated().map { number, text in
            guard let json = try? Json(Array(text.utf8)) else {
                throw SceneError(
                    "cannot read item \(number + 1) of the request: it is not JSON; correct `items`")
            }
            let name = json["id"]?.string ?? "item \(number + 1)"
            var draft = try ItemScenes.draft(
                StacItem(json, called: name, readOptions), in: "/", files: files, called: name,
                isAlone: false,
                beside: [])
            draft.files = files
            return draft
        }
    }
}
