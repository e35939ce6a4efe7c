import Basics
import Foundation
import HTTP

/// Explains why there are no credentials although a role or a profile is configured.
struct AWSLoginFailure: Error {
    /// The cause and the remedy.
    let text: String
    let isTransient: Bool
}

extension AWSLoginFailure {
    /// Returns nil if no login is configured.
    ///
    /// - Parameter option: returns one of GDAL's options for the bucket.
    init?(region: String, option: (String) -> String?) {
        if let role = option("AWS_ROLE_ARN"), let file = option("AWS_WEB_IDENTITY_TOKEN_FILE") {
            let isRegional = option("AWS_STS_REGIONAL_ENDPOINTS") ?? "regional" == "regional"
            let root =
                option("CPL_AWS_STS_ROOT_URL") ?? "https://sts.\(isRegional ? region + "." : "")amazonaws.com"
            let answer = Self.ask(root, for: role, tokenFile: file)
            text = "the role \(role.onOneLine) cannot be assumed, because \(answer.reason)"
            isTransient = answer.isTransient
        } else if let profile = option("AWS_PROFILE") ?? option("AWS_DEFAULT_PROFILE") {
            text =
                "GDAL finds no credentials in the AWS profile \(profile.quoted); check its name, or set "
                + "the AWS keys to those that aws configure export-credentials prints"
            isTransient = false
        } else {
            return nil
        }
    }

    /// Repeats GDAL's request to the Security Token Service (STS), because GDAL discards the response.
    private static func ask(_ root: String, for role: String, tokenFile: String) -> (
        reason: String, isTransient: Bool
    ) {
        guard let token = try? String(contentsOfFile: tokenFile, encoding: .utf8) else {
            return ("\(tokenFile.onOneLine) cannot be read; check AWS_WEB_IDENTITY_TOKEN_FILE", false)
        }
        let url =
            "\(root)/?Action=AssumeRoleWithWebIdentity&RoleSessionName=gdal&Version=2011-06-15"
            + "&RoleArn=\(S3Signer.escaped(role))"
            + "&WebIdentityToken=\(S3Signer.escaped(token.filter { !$0.isWhitespace }))"
        do {
            let answer = try HTTPClient().wait(for: HTTPRequest(url))
            let code = answer.storeValue("Code")
            let isTransient =
                answer.status == 200 || HTTPClient.isBusy(answer.status)
                || ["Throttling", "IDPCommunicationError"].contains(code)
            let remedy = isTransient ? "try again later" : "check the token and the role's trust policy"
            return (
                "STS answers with HTTP \(answer.status)\(code.map { ", \($0)" } ?? ""); \(remedy)",
                isTransient
            )
        } catch {
            return ("STS does not answer (\(error.reason)); check the connection to it", error.isTransient)
        }
    }
}
