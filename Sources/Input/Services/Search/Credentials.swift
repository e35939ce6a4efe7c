import Basics
import Foundation
import HTTP
import Scenes

// Loads the credentials of a service from its environment variables and token file. A service never receives
// the credentials of another.

extension SceneSearch {
    /// Returns a client for a service's catalogue, with its credentials.
    ///
    /// - Throws: `CredentialsMissing` that names the variables; `RequestError` for a file that is not there.
    func catalogue(_ service: SceneService) throws -> Catalogue {
        var service = service
        let given = ServiceKey(takenFrom: &service.url)
        while service.url.hasSuffix("/") { service.url.removeLast() }
        if service.url.hasSuffix("/search") { service.url.removeLast("/search".count) }
        // EarthDaily signs the URLs of each item, and its API needs an OAuth2 token.
        if service.access == .signedItems {
            let token = try EarthDailyToken(environment, http)
            if let api = environment["EDS_API_URL"], SceneService.builtIn.contains(service) {
                service.url = api.contains("/stac") ? api : "\(api)/platform/v1/stac"
            }
            return Catalogue(service: service, http: http) {
                given.merging(ServiceKey(try await token.text(), as: .bearer))
            }
        }
        let key = try given.merging(token(of: service))
        return Catalogue(service: service, http: http) { key }
    }

    /// Returns the token from the service's token file, or the subscription key of Planetary Computer's SDK.
    private func token(of service: SceneService) throws -> ServiceKey {
        guard let file = service.tokenFile else {
            let isKnown = service.access == .containerTokens && SceneService.builtIn.contains(service)
            let subscription = isKnown ? environment["PC_SDK_SUBSCRIPTION_KEY"] ?? "" : ""
            return subscription.isEmpty
                ? ServiceKey() : ServiceKey(subscription, as: .field("Ocp-Apim-Subscription-Key"))
        }
        guard let bytes = FileManager.default.contents(atPath: file) else {
            throw RequestError("cannot read the token of \(service.name) from \(file); check its token_file")
        }
        let token = String(decoding: bytes, as: UTF8.self).trimmingCharacters(in: .whitespacesAndNewlines)
        return ServiceKey(token, as: service.tokenForm)
    }

    /// Returns the signer for a service's file URLs.
    ///
    /// - Throws: the same errors as `catalogue`.
    func signer(of service: SceneService) throws -> any SceneSigner {
        switch service.access {
        case .open: return service.hasKey ? KeyedFiles(catalogue: try catalogue(service)) : OpenFiles()
        case .signedItems: return SignedItems(catalogue: try catalogue(service))
        case .containerTokens:
            guard let files = service.files else { return OpenFiles() }
            return ContainerTokens(try catalogue(service), at: files)
        case .storageKeys:
            let prefix = service.variablePrefix
            let names = ["\(prefix)_ACCESS_KEY_ID", "\(prefix)_SECRET_ACCESS_KEY"]
            let keys = try environment.required(names, for: "the files of \(service.name) need")
            var signer = S3Signer(key: keys[0], secret: keys[1])
            if environment["AWS_REQUEST_PAYER"]?.lowercased() == "requester" {
                signer.fields["x-amz-request-payer"] = "requester"
            }
            // Amazon S3 accepts only signatures for the bucket's region.
            let host = service.files?.firstMatch(of: /s3[.-]([a-z0-9-]+)\.amazonaws\.com/)
            if let region = environment["\(prefix)_REGION"] ?? host.map({ String($0.1) }) {
                signer.region = region
            }
            return StorageKeys(
                signer: signer, endpoint: service.files ?? "", remedy: "check \(names[0]) and \(names[1])")
        }
    }
}

extension [String: String] {
    /// Returns the values of environment variables that must be set.
    ///
    /// - Throws: `CredentialsMissing` that names them, and this machine.
    func required(_ names: [String], for purpose: String) throws -> [String] {
        let missing = names.filter { self[$0]?.isEmpty ?? true }
        guard missing.isEmpty else {
            let list = missing.formatted(.list(type: .and).locale(Locale(identifier: "en")))
            throw CredentialsMissing(
                "\(purpose) \(list), which \(ProcessInfo.processInfo.hostName) does not have; set them as "
                    + "environment variables on that machine")
        }
        return names.compactMap { self[$0] }
    }
}
