public import Scenes

/// Signs the URLs of scene files with this machine's credentials. It keeps one signer per service, so that a
/// token that covers many files is fetched only once.
public actor FileSignatures {
    private let search: SceneSearch
    private var signers: [SceneService: any SceneSigner] = [:]

    /// - Parameter search: knows the services, and where credentials are looked for.
    public init(_ search: SceneSearch) { self.search = search }

    /// Whether the files of a service need no signature.
    public nonisolated func isOpen(_ serviceName: String) -> Bool {
        guard let service = try? search.services.service(serviceName) else { return false }
        return service.access == .open && !service.hasKey
            || service.access == .containerTokens && service.files == nil
    }

    /// - Parameter isRefused: whether the server rejected the previous signed URL.
    /// - Throws: `CredentialsMissing`, `ServiceError`, `RequestError` for an unknown service.
    public func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let service = try search.services.service(file.stac)
        let signer = try signers[service] ?? search.signer(of: service)
        signers[service] = signer
        return try await signer.sign(file, isRefused: isRefused)
    }

    /// - Throws: `CredentialsMissing` when files of the service could not be signed.
    public nonisolated func check(_ serviceName: String) throws {
        _ = try search.signer(of: search.services.service(serviceName))
    }
}
