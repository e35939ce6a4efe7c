import Foundation
import HTTP

/// Fetches and caches EarthDaily's OAuth2 token (client credentials grant, RFC 6749, section 4.4). It reads
/// the same environment variables as EarthDaily's tools.
struct EarthDailyToken: Sendable {
    private let address: String
    private let login: String
    private let http: HTTPClient
    private let tokens = Lease<String>()

    /// - Throws: `RequestError` that names the variables that are missing.
    init(_ environment: [String: String], _ http: HTTPClient) throws {
        let names = ["EDS_CLIENT_ID", "EDS_SECRET", "EDS_AUTH_URL"]
        let values = try environment.required(names, for: "earthdaily needs")
        login = Data("\(values[0]):\(values[1])".utf8).base64EncodedString()
        address = values[2]
        self.http = http
    }

    private struct TokenResponse: Decodable {
        let token: String
        let seconds: Double?

        enum CodingKeys: String, CodingKey {
            case token = "access_token"
            case seconds = "expires_in"
        }
    }

    /// Returns a token that is valid for at least a few minutes.
    ///
    /// - Throws: `ServiceError`.
    func text() async throws -> String {
        try await tokens.value(of: "token") { try await fetchToken() }.value
    }

    private func fetchToken() async throws -> (value: String, ends: Date) {
        var request = HTTPRequest(address)
        request.method = "POST"
        request.isIdempotent = true
        request.fields = [
            "Authorization": "Basic \(login)", "Content-Type": "application/x-www-form-urlencoded",
        ]
        request.body = Data("grant_type=client_credentials".utf8)
        let answer: BufferedResponse
        do { answer = try await http.send(request) } catch let error as HTTPError {
            throw ServiceError(error, from: "EDS_AUTH_URL for a token")
        }
        guard answer.status == 200 else {
            let isLogin = [400, 401, 403].contains(answer.status)
            throw ServiceError(
                "earthdaily did not issue a token (status \(answer.status)); "
                    + (isLogin ? "check EDS_CLIENT_ID and EDS_SECRET" : "try again later"),
                isTransient: HTTPClient.isBusy(answer.status))
        }
        guard let token = try? JSONDecoder().decode(TokenResponse.self, from: answer.body) else {
            throw ServiceError("EDS_AUTH_URL did not return a token; check that URL")
        }
        return (token.token, Date() + (token.seconds ?? 3600))
    }
}
