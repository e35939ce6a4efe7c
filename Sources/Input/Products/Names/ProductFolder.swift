import Basics

/// Recognises the names of folders and archives in which Sentinel-2, Landsat and HLS products are delivered.
package enum ProductFolder {
    /// Returns whether a folder is named like a product, and so must not be skipped silently.
    package static func isProductName(_ name: String) -> Bool {
        name.firstMatch(of: compiled(/^(S2[A-Z]_|L[COTEM]0[0-9]_|HLS\.|T[0-9]{2}[A-Z]{3}_)|(?i:\.safe)$/))
            != nil
    }
}
