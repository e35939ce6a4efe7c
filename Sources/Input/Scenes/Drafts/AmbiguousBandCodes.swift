import Basics
import Formats
import Products
import Requests

/// Rejects ambiguous band codes in expressions. For a scene without band codes, `b4` means Sentinel-2's red
/// band, but many programs use it for the fourth band of a file. A draft is a scene as known from names and
/// metadata.
enum AmbiguousBandCodes {
    /// - Throws: `SceneError` when an expression names a code that may be another band of the scene.
    static func check(_ expressions: [NamedExpression], on draft: SceneDraft) throws {
        for expression in expressions {
            let tokens = expression.formula.split { !$0.isASCII || !$0.isLetter && !$0.isNumber && $0 != "_" }
            for code in tokens.map({ String($0) }) {
                guard let meant = Product.sentinel2.band(code), !draft.has(code.lowercased()),
                    !draft.about.profile.isProfileDefined,
                    draft.about.product?.band(code) ?? meant == meant
                else { continue }
                guard let match = code.wholeMatch(of: compiled(/[Bb]([1-9][0-9]?)/)),
                    let number = Int(match.1),
                    let numberedBand = try draft.band(number, insteadOf: meant, called: code)
                else { continue }
                throw SceneError(
                    "expression \(expression.name) uses \(code), which could mean \(meant) or band \(number) "
                        + "of \(draft.address.onOneLine)\(numberedBand.isEmpty ? "" : " (\(numberedBand))"); "
                        + (numberedBand.isEmpty
                            ? "name that band with `bands`, and use its name"
                            : "use \(numberedBand) or \(meant)"))
            }
        }
    }
}

extension SceneDraft {
    /// Checks whether a code that resolves to the band `meant` could also be a band number. That is so if all
    /// bands are in one file, and its band description does not confirm the code.
    ///
    /// - Returns: the name of the band with that number (empty if unnamed), or nil if there is no ambiguity.
    fileprivate func band(_ number: Int, insteadOf meant: String, called code: String) throws -> String? {
        let spectral = sources.filter { $0.key != BandFileName.classification }
        guard let address = spectral.first?.value.address,
            spectral.allSatisfy({ $0.value.address == address }), SubdatasetName(address) == nil,
            spectral[meant]?.number != number
        else { return nil }
        let bands = try files.info(address).bands
        guard bands.indices.contains(number - 1) else { return nil }
        if let source = spectral[meant], bands.indices.contains(source.number - 1) {
            let tokens = BandCodes.tokens(bands[source.number - 1].description ?? "")
            let codes = [code.uppercased(), "B0\(number)", "SR_B\(number)"]
            guard !tokens.contains(where: codes.contains) else { return nil }
        }
        return spectral.first { $0.value.number == number }?.key ?? ""
    }
}
