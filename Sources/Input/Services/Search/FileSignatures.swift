import Mosaic
public import Scenes

/// Signs files with this machine's services and credentials. What a service gives for many files, such as a
/// token, is asked for once.
public actor FileSignatures {
    private let search: SceneSearch
    private var signers: [SceneService: any SceneSigner] = [:]

    /// - Parameter search: knows the services, and where credentials are looked for.
    public init(_ search: SceneSearch) { self.search = search }

    /// Whether the files of a service need no signature.
    public nonisolated func isOpen(_ stac: String) -> Bool {
        guard let service = try? search.services.service(stac) else {
            return false
        }
        return service.access == .open && !service.hasKey
            || service.access == .containerTokens && service.files == nil
    }

    /// - Parameter isRefused: the server did not take the last address.
    /// - Throws: `CredentialsMissing`, `ServiceError`, `RequestError` for an unknown service.
    public func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let service = try search.services.service(file.stac)
        let signer = try signers[service] ?? search.signer(of: service)
        signers[service] = signer
        return try await signer.sign(file, isRefused: isRefused)
    }

    /// - Throws: `CredentialsMissing` when files of the service could not be signed.
    public nonisolated func check(_ stac: String) throws {
        _ = try search.signer(of: search.services.service(stac))
    }
}
