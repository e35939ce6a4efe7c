import Basics
import Foundation
import HTTP
import Synchronization

/// Fetches and renews the AWS credentials that EKS Pod Identity gives a container. GDAL supports them only
/// from version 3.9.1 on.
package enum ContainerCredentials {
    typealias Outcome = Result<[String: String], AWSLoginFailure>

    private static let variable = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
    private static let latest = Mutex<(outcome: Outcome, end: Double, renewal: Double)?>(nil)

    /// The credentials as options of GDAL. They are empty if the process has none of this kind.
    package static var options: [String: String] { (try? current?.get()) ?? [:] }

    /// The credentials as options of GDAL, or nil if another login takes precedence, as in AWS's own tools.
    static var current: Outcome? {
        let others = ["AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_DEFAULT_PROFILE", "AWS_ROLE_ARN"]
        guard let url = option(variable), others.allSatisfy({ option($0) == nil }),
            access("\(option("HOME") ?? "")/.aws/credentials", F_OK) != 0
        else { return nil }
        return latest.withLock { latest -> Outcome? in
            let now = Date().timeIntervalSince1970
            if let latest, now < latest.renewal { return latest.outcome }
            do throws(AWSLoginFailure) {
                let (options, end) = try fetch(url)
                // Half of their lifetime remains for a long upload, and for an outage of the agent.
                latest = (.success(options), end, now + max(1, (end - now) / 2))
            } catch {
                if latest?.end ?? 0 < now { latest = (.failure(error), 0, 0) }
                let pause = latest?.end == 0 ? 1.0 : 60
                latest?.renewal = Date().timeIntervalSince1970 + pause
            }
            return latest?.outcome
        }
    }

    private static func option(_ name: String) -> String? {
        getenv(name).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
    }

    private static func fetch(_ url: String) throws(AWSLoginFailure) -> ([String: String], end: Double) {
        func failure(_ reason: String, isTransient: Bool = false) -> AWSLoginFailure {
            AWSLoginFailure(
                text: "the container credentials (EKS Pod Identity) are unavailable, because \(reason)",
                isTransient: isTransient)
        }
        var request = HTTPRequest(url)
        request.options.proxy = ""
        request.fields["Authorization"] = option("AWS_CONTAINER_AUTHORIZATION_TOKEN")
        if let file = option("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") {
            guard let token = try? String(contentsOfFile: file, encoding: .utf8) else {
                throw failure(
                    "\(file.onOneLine) cannot be read; check AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE")
            }
            request.fields["Authorization"] = token.trimmed
        }
        let answer: BufferedResponse
        do { answer = try HTTPClient().wait(for: request) } catch {
            throw failure(
                "their agent does not answer (\(error.reason)); check \(variable)",
                isTransient: error.isTransient)
        }
        guard answer.status == 200, let json = try? JSONValue(parsing: answer.body),
            let key = json["AccessKeyId"]?.text, let secret = json["SecretAccessKey"]?.text
        else {
            throw failure(
                "their agent sends none (HTTP \(answer.status)); check the role of the pod's service account",
                isTransient: HTTPClient.isBusy(answer.status))
        }
        var options = ["AWS_ACCESS_KEY_ID": key, "AWS_SECRET_ACCESS_KEY": secret]
        options["AWS_SESSION_TOKEN"] = json["Token"]?.text
        let end = json["Expiration"]?.text.flatMap(Timestamp.seconds)
        return (options, end ?? Date().timeIntervalSince1970 + 900)
    }
}
