import Mosaic

/// Folders and archives in which providers deliver a product.
enum ProductFolder {
    /// Whether a folder's name is that of a product, whose bands would be missing if it were passed over.
    static func isMeant(_ name: String) -> Bool {
        name.firstMatch(of: compiled(/^(S2[A-Z]_|L[COTEM]0[0-9]_|HLS\.|T[0-9]{2}[A-Z]{3}_)|(?i:\.safe)$/))
            != nil
    }
}
