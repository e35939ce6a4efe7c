import Basics
import CGDAL
import Foundation
import HTTP
import Synchronization

/// Turns a path in a bucket into HTTP requests (Servers.md, Credentials). GDAL supplies the URL and finds the
/// credentials, so all of its variables and files apply.
struct BucketRequest {
    private enum Login {
        case none
        case keys(S3Signer)
        /// GDAL signs each URL, with credentials that it also renews.
        case signedURL
    }

    /// What earlier requests have shown about a bucket.
    private struct Bucket {
        var region: String?
        var needsGDAL = false
        /// Looking for credentials may take seconds, so their absence is remembered for a while.
        var lacksCredentialsUntil: ContinuousClock.Instant?
        var loginFailure: AWSLoginFailure?
    }

    private static let buckets = Mutex([String: Bucket]())
    private static let unsignedOptions: [Location.Store: String] = [
        .s3: "AWS_NO_SIGN_REQUEST", .google: "GS_NO_SIGN_REQUEST", .azure: "AZURE_NO_SIGN_REQUEST",
    ]

    /// The path in GDAL's file system.
    let path: String
    private let store: Location.Store
    private let bucketName: String
    private let unsignedOption: String
    private var login = Login.none

    /// Returns nil for a path that only GDAL can fetch.
    init?(_ cachedPath: String) {
        let location = Location(cachedPath).uncached
        guard let store = location.store, let unsigned = Self.unsignedOptions[store],
            !location.hasInvalidBucket
        else { return nil }
        path = location.path
        bucketName = location.host
        self.store = store
        unsignedOption = unsigned
        guard !bucket.needsGDAL, let found = findLogin() else { return nil }
        login = found
    }

    private var bucket: Bucket { Self.buckets.withLock { $0[bucketName] } ?? Bucket() }
    var isS3: Bool { store == .s3 }
    private var region: String {
        bucket.region ?? option("AWS_DEFAULT_REGION") ?? option("AWS_REGION") ?? "us-east-1"
    }
    var isSignedByGDAL: Bool { if case .signedURL = login { true } else { false } }
    var isAnonymous: Bool { if case .none = login { true } else { false } }
    /// Is set if requests are anonymous only because the configured login has failed.
    var loginFailure: AWSLoginFailure? { isAnonymous ? bucket.loginFailure : nil }

    /// GDAL cannot sign the URL of a listing, and Azure has another protocol for listings.
    var canList: Bool { !isSignedByGDAL && store != .azure }
    /// The object's name within the bucket.
    var key: String { String(path.dropFirst(bucketName.count + 2)) }

    /// GDAL has no URL for a bucket itself, so a made-up object supplies one.
    private var objectPath: String { key.isEmpty ? "/\(bucketName)/_" : path }

    private func option(_ name: String) -> String? {
        VSIGetPathSpecificOption(path, name, nil).flatMap { $0.pointee == 0 ? nil : String(cString: $0) }
    }

    private func keys(_ value: (String) -> String?) -> Login? {
        guard let key = value("AWS_ACCESS_KEY_ID"), let secret = value("AWS_SECRET_ACCESS_KEY") else {
            return nil
        }
        var signer = S3Signer(key: key, secret: secret)
        signer.fields["x-amz-security-token"] = value("AWS_SESSION_TOKEN")
        signer.fields["x-amz-request-payer"] = option("AWS_REQUEST_PAYER")
        return .keys(signer)
    }

    private func findLogin() -> Login? {
        if option(unsignedOption).map({ CPLTestBoolean($0) != 0 }) == true { return Login.none }
        if isS3, let login = keys(option) { return login }
        if let end = bucket.lacksCredentialsUntil, end > .now { return Login.none }
        var failure: AWSLoginFailure?
        // The retries are short, because the bucket may be public.
        let deadline = ContinuousClock.now + .seconds(6)
        for pause in [0.5, 1, 2, 4, 0] {
            switch isS3 ? ContainerCredentials.current : nil {
            case .success(let options)?: return keys { options[$0] }
            case .failure(let error)?: failure = error
            case nil:
                guard url(of: objectPath, isUnsigned: false) == nil else {
                    return signedURL() == nil ? nil : .signedURL
                }
                failure = isS3 ? AWSLoginFailure(region: region, option: option) : nil
            }
            guard failure?.isTransient == true, ContinuousClock.now < deadline else { break }
            Thread.sleep(forTimeInterval: pause)
        }
        Self.buckets.withLock {
            $0[bucketName, default: Bucket()].loginFailure = failure
            $0[bucketName, default: Bucket()].lacksCredentialsUntil = .now + .seconds(60)
        }
        return Login.none
    }

    /// Runs a GDAL call with the bucket's region set. Errors are discarded, as credentials may be absent.
    private func askGDAL(_ extraOptions: [String: String] = [:], _ body: () -> String?) -> String? {
        var options = extraOptions
        if let region = bucket.region {
            (options["AWS_REGION"], options["AWS_DEFAULT_REGION"]) = (region, region)
            if option("AWS_S3_ENDPOINT") == nil { options["AWS_S3_ENDPOINT"] = "s3.\(region).amazonaws.com" }
        }
        defer { CPLErrorReset() }
        let url = ReadWatch.$current.withValue(nil) {
            GDALRuntime.with(options[...]) { GDALRuntime.capturing(body).value }
        }
        return url?.hasPrefix("http") == true ? url : nil
    }

    private func url(of path: String, isUnsigned: Bool = true) -> String? {
        askGDAL(isUnsigned ? [unsignedOption: "YES"] : [:]) {
            // Without credentials, GDAL returns its argument, which has to outlive the copy.
            path.withCString { VSIGetActualURL($0).map { String(cString: $0) } }
        }
    }

    private func signedURL() -> String? {
        askGDAL {
            // GDAL renews a role's credentials if they end before the URL, and by default both last an hour.
            let url = StringList.with(isS3 ? ["EXPIRATION_DELAY=600"] : []) {
                VSIGetSignedURL(objectPath, $0)
            }
            defer { VSIFree(url) }
            return url.map { String(cString: $0) }
        }
    }

    /// Returns a request for the object, or with a query one for its bucket. Each call signs again.
    func request(query: [String: String]? = nil) -> (url: String, fields: [String: String])? {
        if isSignedByGDAL { return signedURL().map { ($0, [:]) } }
        guard var url = url(of: query == nil ? objectPath : "/\(bucketName)/_") else { return nil }
        if let query {
            url =
                String(url.dropLast()) + "?"
                + query.map { "\($0)=\(S3Signer.escaped($1))" }.sorted().joined(separator: "&")
        }
        guard case .keys(var signer) = login else { return (url, [:]) }
        signer.region = region
        return signer.sign(url).map { (url, $0) }
    }

    /// Remembers the region that a response names. Returns whether the request should be sent there.
    func learnRegion(from answer: BufferedResponse) -> Bool {
        // A region that accounts must enable may not name itself.
        let configured =
            answer.storeValue("Code") == StoreEndpoint.wrongRegionCode && region != "us-east-1" ? region : nil
        guard isS3, [301, 307, 400].contains(answer.status),
            let named = answer.head.field("x-amz-bucket-region") ?? answer.storeValue("Region") ?? configured,
            named.wholeMatch(of: /[a-z0-9-]+/) != nil
        else { return false }
        Self.buckets.withLock { $0[bucketName, default: Bucket()].region = named }
        StoreEndpoint.useOwnHost(of: named, below: "/\(bucketName)/")
        return true
    }

    /// Leaves the bucket to GDAL from now on, because it accepts no signed URLs.
    func leaveToGDAL() { Self.buckets.withLock { $0[bucketName, default: Bucket()].needsGDAL = true } }
}

extension BufferedResponse {
    /// Returns the value of an element, such as `Code`, in the XML error response of an object store.
    func storeValue(_ element: String) -> String? {
        let text = String(decoding: body.prefix(1000), as: UTF8.self)
        return text.firstRange(of: "<\(element)>").flatMap {
            text[$0.upperBound...].prefixMatch(of: /([\w-]{1,60})</)
        }.map { String($0.1) }
    }
}
