import Foundation
import HTTP
import Scenes

/// Adds a service's authorisation to the URLs of its files, so that they can be downloaded.
protocol SceneSigner: Sendable {
    /// - Parameter isRefused: whether the server rejected the previous signed URL.
    /// - Throws: `ServiceError` when the service gives no signature.
    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress
}

/// Leaves the URLs of public files unchanged.
struct OpenFiles: SceneSigner {
    func sign(_ file: FoundFile, isRefused: Bool) -> SignedAddress { SignedAddress(url: file.href) }
}

/// Adds the API's credentials to files on the service's servers. Other files are treated as public.
struct KeyedFiles: SceneSigner {
    let catalogue: Catalogue

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let service = catalogue.service
        guard let server = HTTPOrigin(file.href),
            HTTPOrigin(service.url)?.trusts(server, or: service.tokenHosts) == true
        else { return SignedAddress(url: file.href) }
        let key = try await catalogue.credentials()
        var signed = SignedAddress(url: key.authorising(file.href))
        if !key.fields.isEmpty {
            signed.fields = key.fields
            signed.fieldHosts = catalogue.service.tokenHosts
        }
        signed.remedy = catalogue.service.keyRemedy
        return signed
    }
}

/// Caches values that expire, such as tokens. Concurrent callers share one request, and a value is renewed
/// shortly before it expires.
actor Lease<Value: Sendable> {
    /// A value and its expiry time.
    typealias Expiring = (value: Value, ends: Date)

    /// A value is renewed this long before it expires.
    private static var margin: TimeInterval { 300 }
    /// A rejected value is not renewed before this age, because many files may be rejected at once, and some
    /// are rejected whatever the value.
    private static var minAgeForRenewal: TimeInterval { 30 }

    private var fetches: [String: (task: Task<Expiring, any Error>, began: Date)] = [:]

    /// - Parameters:
    ///   - isRefused: whether the server rejected the previous value.
    ///   - renew: fetches a new value from the service.
    /// - Throws: what `renew` throws; the next caller asks again.
    func value(
        of name: String, isRefused: Bool = false, now: Date = Date(),
        renew: @escaping @Sendable () async throws -> Expiring
    ) async throws -> Expiring {
        while let (task, began) = fetches[name] {
            let result = await task.result
            // Another caller may have renewed it meanwhile.
            guard fetches[name]?.task == task else { continue }
            let mayReuse = !isRefused || now.timeIntervalSince(began) < Self.minAgeForRenewal
            if case .success(let fetched) = result, mayReuse {
                // Some tokens last only minutes, so the margin is at most a third of the lifetime.
                let margin = min(Self.margin, fetched.ends.timeIntervalSince(began) / 3)
                if fetched.ends.timeIntervalSince(now) > margin { return fetched }
            }
            break
        }
        let task = Task { try await renew() }
        fetches[name] = (task, now)
        return try await task.value
    }
}
