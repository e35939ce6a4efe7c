import Foundation
import NodeRuntime
import ObjectStorage
import Raster

/// Sections `outputs:` and `jobs:` of the settings: where finished mosaics go, and how long they stay.
enum OutputSettings {
    static let known: [String: String] = [
        "outputs.store":
            "the path of a folder, or the address of object storage: s3://bucket/folder, "
            + "az://container/folder, abfs://filesystem/folder or gs://bucket/folder",
        "outputs.url":
            "the address at which browsers can read outputs.store without a signature, such as "
            + "https://mosaics.example.org",
        "outputs.check": "size, or bytes to read each copied file again",
        "jobs.keep": JobSettings.times,
    ]

    /// An address has to fit, with a job and a file, into the 255 characters of `overlays.file_path`.
    private static let longestURL = 160

    /// The folder of finished mosaics on this machine, and where they are copied besides.
    ///
    /// - Throws: `SettingsError` with the key and what is allowed. It does not repeat an address that cannot
    ///   be read: people write passwords into them.
    static func read(_ table: SettingsTable, data: String) throws -> (String, StoreSettings?) {
        let url = try table.text("outputs.url").map { text in
            guard text.wholeMatch(of: /https?:\/\/[^\s\/?#@]+[^\s?#]*/) != nil, text.utf8.count <= longestURL
            else {
                throw SettingsError(
                    "outputs.url: use \(known["outputs.url"] ?? "an address")", key: "outputs.url")
            }
            return text.hasSuffix("/") ? String(text.dropLast()) : text
        }
        let check = try table.text("outputs.check") ?? "size"
        guard ["size", "bytes"].contains(check) else { throw table.wrong("outputs.check", check) }
        let own = data + "/mosaics"
        let text = try table.text("outputs.store") ?? own
        guard StoreAddress.isMeant(by: text) else {
            guard url == nil else {
                throw SettingsError("outputs.url needs object storage in outputs.store", key: "outputs.url")
            }
            return (try table.path(text, "outputs.store"), nil)
        }
        do {
            let address = try StoreAddress(text)
            return (own, StoreSettings(address, url: url, readsBack: check == "bytes"))
        } catch {
            throw SettingsError(
                "outputs.store: \(error); use \(known["outputs.store"] ?? "an address")", key: "outputs.store"
            )
        }
    }
}
