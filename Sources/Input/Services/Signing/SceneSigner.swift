import Foundation
import HTTP
import Scenes

/// Signs the files of one service.
protocol SceneSigner: Sendable {
    /// - Parameter isRefused: the server did not take the last address.
    /// - Throws: `ServiceError` when the service gives no signature.
    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress
}

/// Files that everybody may read.
struct OpenFiles: SceneSigner {
    func sign(_ file: FoundFile, isRefused: Bool) -> SignedAddress { SignedAddress(url: file.href) }
}

/// Files on the service's own servers, which want the key that its API wants; others are open.
struct KeyedFiles: SceneSigner {
    let catalogue: Catalogue

    func sign(_ file: FoundFile, isRefused: Bool) async throws -> SignedAddress {
        let service = catalogue.service
        guard let server = HTTPOrigin(file.href),
            HTTPOrigin(service.url)?.trusts(server, or: service.tokenHosts) == true
        else { return SignedAddress(url: file.href) }
        let key = try await catalogue.credentials()
        var signed = SignedAddress(url: key.opening(file.href))
        if !key.fields.isEmpty {
            (signed.fields, signed.fieldHosts) = (key.fields, catalogue.service.tokenHosts)
        }
        signed.remedy = catalogue.service.keyRemedy
        return signed
    }

}

/// Something that a service gives for a while, such as a token: asked for once, however many want it, and
/// again shortly before its end.
actor Lease<Value: Sendable> {
    /// A value, and when it is no good any more.
    typealias Term = (value: Value, ends: Date)

    /// So much earlier than its end a value is renewed.
    private static var margin: TimeInterval { 300 }
    /// A value that is refused is renewed unless it is so young: many files may be refused at once, and some
    /// are whatever the value is.
    private static var youth: TimeInterval { 30 }

    private var terms: [String: (task: Task<Term, any Error>, began: Date)] = [:]

    /// - Parameters:
    ///   - isRefused: the last value was not taken.
    ///   - renew: asks the service.
    /// - Throws: what `renew` throws; the next caller asks again.
    func value(
        of name: String, isRefused: Bool = false, now: Date = Date(),
        renew: @escaping @Sendable () async throws -> Term
    ) async throws -> Term {
        while let (task, began) = terms[name] {
            let result = await task.result
            // Another caller may have renewed it meanwhile.
            guard terms[name]?.task == task else { continue }
            let isGood = !isRefused || now.timeIntervalSince(began) < Self.youth
            if case .success(let term) = result, isGood {
                // Some tokens live for minutes.
                let margin = min(Self.margin, term.ends.timeIntervalSince(began) / 3)
                if term.ends.timeIntervalSince(now) > margin { return term }
            }
            break
        }
        let task = Task { try await renew() }
        terms[name] = (task, now)
        return try await task.value
    }
}
