package import Basics

/// Builds the errors for failed reads of a source file, each with a suggested remedy.
extension SourceAccess {
    package var changedError: RasterError { .changed(address) }

    /// Returns the error for a failed GDAL read at a position in the file.
    ///
    /// - Parameter fallback: the reason to give if GDAL reports none.
    package func error<T>(at position: String, _ outcome: Captured<T>, _ fallback: String) -> RasterError {
        if let pluginError = outcome.pluginError { return pluginError }
        let failure = outcome.failure
        let message = outcome.message

        let reason = message?.asReason(about: path) ?? fallback
        let remedy = ReadRemedy(path: path, remedy: remedy, failure: failure, message: message ?? "").text
        return RasterError(
            "cannot read \(address.onOneLine) at \(position): \(reason); \(remedy ?? Self.remedy(failure))",
            failure ?? .damaged, file: address.onOneLine)
    }

    private static func remedy(_ failure: ReadFailure?) -> String {
        switch failure {
        case .unreachable: "run the job again when the server answers, or remove the file from the job"
        case .refused: "use a URL with a new signature, or remove the file from the job"
        default: "restore the file or remove it from the job"
        }
    }
}
