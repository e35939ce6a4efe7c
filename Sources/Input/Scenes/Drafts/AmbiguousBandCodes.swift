import Mosaic
import Raster

/// Where a scene has no codes of its own, those in expressions are read as Sentinel-2's. But to many programs
/// `b4` is the fourth band of a file.
enum CodedExpressions {
    /// - Throws: `SceneError` when an expression names a code that may be another band of the scene.
    static func check(_ expressions: [NamedExpression], on draft: SceneDraft) throws {
        for expression in expressions {
            let words = expression.formula.split { !$0.isASCII || !$0.isLetter && !$0.isNumber && $0 != "_" }
            for code in words.map({ String($0) }) {
                guard let read = Product.sentinel2.band(code), !draft.has(code.lowercased()),
                    !draft.about.profile.isDescribed, draft.about.product?.band(code) ?? read == read
                else { continue }
                guard let match = code.wholeMatch(of: compiled(/[Bb]([1-9][0-9]?)/)),
                    let number = Int(match.1),
                    let other = try draft.band(number, insteadOf: read, called: code)
                else { continue }
                throw SceneError(
                    "expression \(expression.name) uses \(code), which could mean \(read) or band \(number) "
                        + "of \(draft.address.onOneLine)\(other.isEmpty ? "" : " (\(other))"); "
                        + (other.isEmpty
                            ? "name that band with `bands`, and use its name"
                            : "use \(other) or \(read)"))
            }
        }
    }
}

extension SceneDraft {
    /// Whether a code that is read as the band `read` may stand for the number of another band, because all
    /// of the scene's bands lie in one file, which calls none of them so.
    ///
    /// - Returns: the name of the band with the number, empty where it has none; nil where there is no doubt.
    fileprivate func band(_ number: Int, insteadOf read: String, called code: String) throws -> String? {
        let spectral = sources.filter { $0.key != BandFileName.classification }
        guard let address = spectral.first?.value.address,
            spectral.allSatisfy({ $0.value.address == address }), SubdatasetName(address) == nil,
            spectral[read]?.number != number
        else { return nil }
        let bands = try files.info(address).bands
        guard bands.indices.contains(number - 1) else { return nil }
        if let own = spectral[read], bands.indices.contains(own.number - 1) {
            let words = BandCodes.words(bands[own.number - 1].description ?? "")
            let codes = [code.uppercased(), "B0\(number)", "SR_B\(number)"]
            guard !words.contains(where: codes.contains) else { return nil }
        }
        return spectral.first { $0.value.number == number }?.key ?? ""
    }
}
