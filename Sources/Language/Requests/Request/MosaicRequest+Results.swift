public import Basics

/// Finds the results of other jobs among a request's inputs (Results.md).
extension MosaicRequest {
    /// The addresses of the form `job:ID`.
    public var resultInputs: [ResultAddress] {
        (scenes + (layers?.values.sorted() ?? []) + [like, maskFile].compactMap(\.self)).compactMap(
            ResultAddress.init)
    }

    /// Replaces shortened job ids by the whole ones.
    public mutating func completeJobIDs(_ ids: [String: String]) {
        func completed(_ text: String) -> String {
            guard var address = ResultAddress(text) else { return text }
            address.job = ids[address.job] ?? address.job
            return address.text
        }
        scenes = scenes.map(completed)
        layers = layers?.mapValues(completed)
        like = like.map(completed)
        maskFile = maskFile.map(completed)
    }

    func checkResultInputs() throws {
        guard let invalid = resultInputs.first(where: { !$0.isValid }) else { return }
        throw RequestError(
            "\(RequestError.quoted(invalid.text)) names no job; write job:ID or job:ID/OUTPUT with a name or "
                + "at least four digits of an id from arbutus jobs, or begin the name of a file with ./")
    }
}
