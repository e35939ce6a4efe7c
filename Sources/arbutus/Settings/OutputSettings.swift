import Foundation
import NodeRuntime
import ObjectStorage

/// Parses the `outputs:` section of a node's settings, which says where finished mosaics are stored.
enum OutputSettings {
    static let validValues: [String: String] = [
        "outputs.store":
            "the path of a folder, or an object storage URL: s3://bucket/folder, az://container/folder, "
            + "abfs://filesystem/folder or gs://bucket/folder",
        "outputs.url":
            "the URL at which browsers can read outputs.store without a signature, such as "
            + "https://mosaics.example.org",
        "outputs.check": "size (compare file sizes) or bytes (read each copied file back)",
        "outputs.old_versions": "keep, or delete (with the versions that a schedule deletes)",
        "jobs.keep": JobSettings.validValues,
    ]

    /// The URL plus a job id and file name must fit the 255-character database column `overlays.file_path`.
    private static let maxURLBytes = 160

    /// Returns the local folder for finished mosaics, and the object storage that gets a copy, if any.
    ///
    /// - Throws: `SettingsError` with the key and its valid values. The message omits an invalid URL, because
    ///   it may contain a password.
    static func read(_ table: SettingsTable, data: String) throws -> (String, StoreSettings?) {
        let url = try table.text("outputs.url").map { text in
            guard text.wholeMatch(of: /https?:\/\/[^\s\/?#@]+[^\s?#]*/) != nil, text.utf8.count <= maxURLBytes
            else {
                throw SettingsError(
                    "outputs.url: use \(validValues["outputs.url"] ?? "a URL")", key: "outputs.url")
            }
            return text.hasSuffix("/") ? String(text.dropLast()) : text
        }
        let check = try table.text("outputs.check") ?? "size"
        guard ["size", "bytes"].contains(check) else { throw table.invalidValue("outputs.check", check) }
        let old = try table.text("outputs.old_versions") ?? "keep"
        guard ["keep", "delete"].contains(old) else { throw table.invalidValue("outputs.old_versions", old) }
        let defaultFolder = data + "/mosaics"
        let text = try table.text("outputs.store") ?? defaultFolder
        guard StoreAddress.isMeant(by: text) else {
            guard url == nil else {
                throw SettingsError("outputs.url needs object storage in outputs.store", key: "outputs.url")
            }
            return (try table.path(text, "outputs.store"), nil)
        }
        do {
            var store = StoreSettings(try StoreAddress(text), url: url, readsBack: check == "bytes")
            store.removesOldVersions = old == "delete"
            return (defaultFolder, store)
        } catch {
            throw SettingsError(
                "outputs.store: \(error); use \(validValues["outputs.store"] ?? "a URL")",
                key: "outputs.store"
            )
        }
    }
}
