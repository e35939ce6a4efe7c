extension SourceAccess {
    var change: RasterError { .changed(address) }

    /// The error of a part of the file of which GDAL got nothing, or nothing good.
    ///
    /// - Parameter usual: the reason where GDAL tells none.
    func error<T>(at place: String, _ said: Captured<T>, _ usual: String) -> RasterError {
        if let carried = said.carried { return carried }
        let (failure, words) = (said.failure, said.message)

        let reason = words?.asReason(about: path) ?? usual
        let remedy = ReadRemedy(path: path, remedy: remedy, failure: failure, words: words ?? "").text
        return RasterError(
            "cannot read \(address.onOneLine) at \(place): \(reason); \(remedy ?? Self.remedy(failure))",
            failure ?? .damaged, file: address.onOneLine)
    }

    private static func remedy(_ failure: ReadFailure?) -> String {
        switch failure {
        case .unreachable: "run the job again when the server answers, or remove the file from it"
        case .refused: "use an address with a new signature, or remove the file from the job"
        default: "restore the file or remove it from the job"
        }
    }
}
