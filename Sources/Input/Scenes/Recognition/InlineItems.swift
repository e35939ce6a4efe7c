import Mosaic

/// The STAC items that a request carries itself: a notebook has them, and the nodes have no file of them.
enum CarriedItems {
    /// - Throws: `SceneError` for a text that is no item.
    static func drafts(of request: MosaicRequest, _ files: SceneFiles, _ wishes: ReadingWishes) throws
        -> [SceneDraft]
    {
        try (request.items ?? []).enumerated().map { number, text in
            guard let json = try? Json(Array(text.utf8)) else {
                throw SceneError(
                    "cannot read item \(number + 1) of the request: it is not JSON; correct `items`")
            }
            let name = json["id"]?.string ?? "item \(number + 1)"
            var draft = try ItemScenes.draft(
                StacItem(json, called: name, wishes), in: "/", files: files, called: name, isAlone: false,
                beside: [])
            draft.files = files
            return draft
        }
    }
}
