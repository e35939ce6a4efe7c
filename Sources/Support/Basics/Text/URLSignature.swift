/// Removes the query parameters of pre-signed URLs. They expire within hours and differ with each signing, so
/// they must not be part of a file's identity.
package enum URLSignature {
    /// The lowercase parameter names of one signing scheme.
    private struct SigningScheme {
        /// The signature parameter. The other parameters are removed only if it is present.
        let signature: String
        /// The parameters that accompany the signature.
        var others: Set<Substring> = []
        /// The prefix of any further parameters of the scheme.
        var prefix: String?

        func has(_ name: Substring) -> Bool {
            name == signature || others.contains(name) || prefix.map(name.hasPrefix) == true
        }
    }

    private static let signingSchemes = [
        // Azure's shared access signatures, of an account, a service or a user.
        SigningScheme(
            signature: "sig",
            others: [
                "sv", "ss", "srt", "sr", "sp", "st", "se", "sip", "si", "spr", "ses", "sdd", "skoid", "sktid",
                "skt", "ske", "sks", "skv", "saoid", "suoid", "scid",
            ]),
        SigningScheme(signature: "x-amz-signature", prefix: "x-amz-"),
        SigningScheme(signature: "x-goog-signature", prefix: "x-goog-"),
        // CloudFront, and the older forms of Amazon's and Google's stores.
        SigningScheme(
            signature: "signature",
            others: [
                "expires", "policy", "key-pair-id", "hash-algorithm", "awsaccesskeyid",
                "x-amz-security-token", "googleaccessid",
            ]),
    ]

    /// Returns the URL without its signature. Unsigned URLs are unchanged.
    package static func removed(from address: String) -> String {
        guard address.containsBytes(of: "?"), let scheme = address.firstRange(of: "://"),
            let mark = address[scheme.upperBound...].firstIndex(where: { "?#".contains($0) }),
            address[mark] == "?"
        else { return address }

        // An address may be in braces or quotation marks, with more behind it.
        let query = address[address.index(after: mark)...].prefix { !"#}\"".contains($0) }
        let parts = query.split(separator: "&", omittingEmptySubsequences: false)
        let names = parts.map { Substring($0.prefix { $0 != "=" }.lowercased()) }
        let signing = signingSchemes.filter { names.contains(Substring($0.signature)) }
        guard !signing.isEmpty else { return address }
        let kept = zip(parts, names).filter { _, name in !signing.contains { $0.has(name) } }.map(\.0)
        return address[..<mark] + (kept.isEmpty ? "" : "?" + kept.joined(separator: "&"))
            + address[query.endIndex...]
    }
}
