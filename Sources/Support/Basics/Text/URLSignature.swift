/// The parameters with which a server's files are opened to whoever has the URL, for some hours. Each signing
/// gives others, and they say nothing of the file.
enum URLSignature {
    /// How one kind of server signs; names in small letters.
    private struct Family {
        /// The signature itself. Without it the other names may mean anything, and belong to the address.
        let signature: String
        /// Names that come with it.
        var others: Set<Substring> = []
        /// How all other names of the family begin.
        var prefix: String?

        func has(_ name: Substring) -> Bool {
            name == signature || others.contains(name) || prefix.map(name.hasPrefix) == true
        }
    }

    private static let families = [
        // Azure's shared access signatures, of an account, a service or a user.
        Family(
            signature: "sig",
            others: [
                "sv", "ss", "srt", "sr", "sp", "st", "se", "sip", "si", "spr", "ses", "sdd", "skoid", "sktid",
                "skt", "ske", "sks", "skv", "saoid", "suoid", "scid",
            ]),
        Family(signature: "x-amz-signature", prefix: "x-amz-"),
        Family(signature: "x-goog-signature", prefix: "x-goog-"),
        // CloudFront, and the older forms of Amazon's and Google's stores.
        Family(
            signature: "signature",
            others: [
                "expires", "policy", "key-pair-id", "hash-algorithm", "awsaccesskeyid",
                "x-amz-security-token", "googleaccessid",
            ]),
    ]

    /// An address without its signature. Others stay as they are, whatever their query says.
    static func removed(from address: String) -> String {
        guard address.containsBytes(of: "?"), let scheme = address.firstRange(of: "://"),
            let mark = address[scheme.upperBound...].firstIndex(where: { "?#".contains($0) }),
            address[mark] == "?"
        else { return address }

        // An address may be in braces or quotation marks, with more behind it.
        let query = address[address.index(after: mark)...].prefix { !"#}\"".contains($0) }
        let parts = query.split(separator: "&", omittingEmptySubsequences: false)
        let names = parts.map { Substring($0.prefix { $0 != "=" }.lowercased()) }
        let signing = families.filter { names.contains(Substring($0.signature)) }
        guard !signing.isEmpty else { return address }
        let kept = zip(parts, names).filter { _, name in !signing.contains { $0.has(name) } }.map(\.0)
        return address[..<mark] + (kept.isEmpty ? "" : "?" + kept.joined(separator: "&"))
            + address[query.endIndex...]
    }
}
