import Basics
import CGDAL

/// Finds the Azure storage account that a URL names, and the one that GDAL uses for a container.
package enum AzureAccount {
    /// Splits `container@account.dfs.core.windows.net`. Returns nil for any other text.
    package static func named(in authority: Substring) -> (container: String, account: String)? {
        authority.wholeMatch(of: /([^@]+)@([a-z0-9]+)\.(?:dfs|blob)\.core\.windows\.net/).map {
            (String($0.1), String($0.2))
        }
    }

    /// Returns the configured account and its Base64 key. A connection string overrides the other variables.
    package static func configured(for container: String) -> (name: String?, key: String?) {
        func option(_ name: String) -> String? {
            VSIGetPathSpecificOption(Location(.bucket(.azure), container).path, name, nil).map {
                String(cString: $0)
            }
        }
        let settings = (option("AZURE_STORAGE_CONNECTION_STRING") ?? "").split(separator: ";").map {
            $0.split(separator: "=", maxSplits: 1).map(String.init)
        }
        func setting(_ name: String) -> String? { settings.first { $0.count == 2 && $0[0] == name }?[1] }
        // A connection string with a shared access signature names the account only in its endpoint.
        let endpoint = setting("BlobEndpoint")?.firstMatch(of: /:\/\/([a-z0-9]+)\.(?:dfs|blob)\./)
        return (
            setting("AccountName") ?? endpoint.map { String($0.1) } ?? option("AZURE_STORAGE_ACCOUNT"),
            setting("AccountKey") ?? option("AZURE_STORAGE_ACCESS_KEY")
        )
    }
}
