import CGDAL
import Foundation
import HTTP
import Threads

/// GDAL's process-wide set-up and the way its errors reach us.
///
/// GDAL keeps the last error per thread, so it is read in the same synchronous section as the call that
/// failed (Reading.md). Its own block cache is kept small: decoded blocks live in our `BlockCache`. Side-car
/// files (`.aux.xml`) are read, since real scenes keep their georeferencing there, but not looked for over a
/// network.
public enum GDALRuntime {
    /// Registers the drivers and sets the options, once a process.
    public static func start() { _ = once }

    private static let once: Void = {
        CPLSetErrorHandler { kind, number, words in
            ReadWatch.heard(kind, words)
            CPLQuietErrorHandler(kind, number, words)
        }
        for (key, value) in [
            ("GDAL_CACHEMAX", "\(MemoryBudget.shared.part(oneIn: 16, upTo: 64 << 20) >> 20)"),
            ("GDAL_DISABLE_READDIR_ON_OPEN", "EMPTY_DIR"),
            ("GDAL_NUM_THREADS", "1"), ("OGR_CT_FORCE_TRADITIONAL_GIS_ORDER", "YES"),
            // A server that is busy for a moment is asked again, and one that is silent is given up.
            ("GDAL_HTTP_MAX_RETRY", "5"), ("GDAL_HTTP_RETRY_DELAY", "0.5"),
            ("GDAL_HTTP_CONNECTTIMEOUT", "15"),
            ("GDAL_HTTP_LOW_SPEED_TIME", "30"), ("GDAL_HTTP_LOW_SPEED_LIMIT", "1000"),

        ] where CPLGetConfigOption(key, nil) == nil {
            CPLSetConfigOption(key, value)
        }
        let environment = ProcessInfo.processInfo.environment
        for (key, value) in StoreEndpoint.options(environment) { CPLSetConfigOption(key, value) }
        // Of the usual variables for certificates, GDAL knows those of files.
        if let folder = environment["SSL_CERT_DIR"], CPLGetConfigOption("GDAL_HTTP_CAPATH", nil) == nil {
            CPLSetConfigOption("GDAL_HTTP_CAPATH", folder)
        }
        // Of two files, GDAL would trust one.
        let names = ["CURL_CA_BUNDLE", "SSL_CERT_FILE"]
        if Set(names.compactMap { environment[$0] }).count > 1, let both = try? TrustedCertificates.bundle() {
            for name in names { CPLSetConfigOption(name, both) }
        }
        installServerFiles()
        GDALAllRegister()
    }()

    /// Runs `body` with an option that holds on this thread only.
    package static func with<T>(_ key: String, _ value: String, _ body: () throws -> T) rethrows -> T {
        start()
        let before = CPLGetThreadLocalConfigOption(key, nil).map { String(cString: $0) }
        CPLSetThreadLocalConfigOption(key, value)
        defer { CPLSetThreadLocalConfigOption(key, before) }
        return try body()
    }

    /// The same with several options.
    package static func with<T>(_ options: [String: String].SubSequence, _ body: () throws -> T) rethrows -> T
    {
        guard let (key, value) = options.first else { return try body() }
        return try with(key, value) { try with(options.dropFirst(), body) }
    }

    /// Whether a warning is the one with which GDAL goes to ask a busy bucket again.
    private static func saysBusy(_ words: UnsafePointer<CChar>) -> Bool {
        strstr(words, "HTTP error code: 429") != nil || strstr(words, "HTTP error code: 503") != nil
    }

    /// Runs `body` and hands back its result with what GDAL complained of on this thread meanwhile.
    public static func capturing<T>(_ body: () throws -> T) rethrows -> Captured<T> {
        start()
        CPLErrorReset()
        let heard = Complaints()
        CPLPushErrorHandlerEx(
            { kind, number, words in
                ReadWatch.heard(kind, words)
                if kind == CE_Warning, let words, GDALRuntime.saysBusy(words) {
                    HostRequests.shared.refused()
                }
                guard kind.rawValue >= CE_Failure.rawValue, let words,
                    let place = CPLGetErrorHandlerUserData()
                else { return }
                Unmanaged<Complaints>.fromOpaque(place).takeUnretainedValue().add(number, words)
            }, Unmanaged.passUnretained(heard).toOpaque())
        defer { CPLPopErrorHandler() }
        let value = try withExtendedLifetime(heard, body)
        // GDAL takes back what it has got over.
        guard CPLGetLastErrorType().rawValue >= CE_Failure.rawValue else {
            return Captured(value: value, complaints: [])
        }
        if heard.all.isEmpty { heard.add(CPLGetLastErrorNo(), CPLGetLastErrorMsg()) }
        return Captured(value: value, complaints: heard.all)
    }
}

/// Takes down errors while GDAL works.
private final class Complaints {
    private(set) var all: [Complaint] = []

    func add(_ number: CPLErrorNum, _ words: UnsafePointer<CChar>) {
        let words = String(cString: words)
        guard !words.isEmpty else { return }
        all.append(
            Complaint(
                words: PeerAddress.named(words), failure: ReadFailure(number: number, words: words),
                isCarried: ReadFailure.carried(by: number) != nil))
    }
}

/// One error of GDAL.
package struct Complaint {
    /// With files' own addresses.
    package let words: String
    /// What it says of the file that was read; nil where it does not tell.
    let failure: ReadFailure?
    /// Whether it is the sentence of a `PluginFile`, which GDAL has only carried.
    let isCarried: Bool
}

/// What GDAL gave, and what it complained of.
public struct Captured<T> {
    public let value: T
    /// In the order in which they came: a driver hides the reason of its trouble behind complaints of its
    /// own.
    package let complaints: [Complaint]

    /// The complaint that tells why, else the last one.
    private var telling: Complaint? { complaints.first { $0.failure != nil } ?? complaints.last }

    /// GDAL's reason; nil when it did not complain.
    public var message: String? { telling?.words }

    /// What its reason says of the file that was read; nil where it does not tell.
    var failure: ReadFailure? { telling?.failure }

    /// The error of a `PluginFile`; nil for GDAL's own.
    var carried: RasterError? { telling.flatMap { $0.isCarried ? RasterError($0.words, $0.failure) : nil } }
}
