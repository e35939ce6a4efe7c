package import Basics
import CGDAL
import CKernels
import Foundation
import HTTP
import Threads

/// Initialises GDAL for the process, sets its configuration options and captures its errors.
///
/// GDAL keeps the last error per thread, so it is read in the same synchronous section as the call that
/// failed (Reading.md). Its own block cache is kept small: decoded blocks live in our `BlockCache`. Side-car
/// files (`.aux.xml`) are read, since real scenes keep their georeferencing there, but not looked for over a
/// network.
public enum GDALRuntime {
    /// Registers the drivers and sets the options, once per process.
    public static func start() { _ = once }

    /// Keeps drivers such as that of GRIB from printing between a command's results. This silences Swift's
    /// `print`, too.
    public static func discardPrintedOutput() { arb_discard_stdio_output() }

    private static let once: Void = {
        CPLSetErrorHandler { kind, number, message in
            ReadWatch.noteGDALMessage(kind, message)
            CPLQuietErrorHandler(kind, number, message)
        }
        for (key, value) in [
            ("GDAL_CACHEMAX", "\(MemoryBudget.shared.part(oneIn: 16, upTo: 64 << 20) >> 20)"),
            ("GDAL_DISABLE_READDIR_ON_OPEN", "EMPTY_DIR"),
            ("GDAL_NUM_THREADS", "1"), ("OGR_CT_FORCE_TRADITIONAL_GIS_ORDER", "YES"),
            // Requests to a busy server are retried, and those to a silent one time out.
            ("GDAL_HTTP_MAX_RETRY", "5"), ("GDAL_HTTP_RETRY_DELAY", "0.5"),
            ("GDAL_HTTP_CONNECTTIMEOUT", "15"),
            ("GDAL_HTTP_LOW_SPEED_TIME", "30"), ("GDAL_HTTP_LOW_SPEED_LIMIT", "1000"),

        ] where CPLGetConfigOption(key, nil) == nil {
            CPLSetConfigOption(key, value)
        }
        let environment = ProcessInfo.processInfo.environment
        for (key, value) in StoreEndpoint.options(environment) { CPLSetConfigOption(key, value) }
        // GDAL reads the standard variables for certificate files, but not the one for a folder.
        if let folder = environment["SSL_CERT_DIR"], CPLGetConfigOption("GDAL_HTTP_CAPATH", nil) == nil {
            CPLSetConfigOption("GDAL_HTTP_CAPATH", folder)
        }
        // If the variables name two different files, GDAL would use only one.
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

    /// Runs `body` with several thread-local options.
    package static func with<T>(_ options: [String: String].SubSequence, _ body: () throws -> T) rethrows -> T
    {
        guard let (key, value) = options.first else { return try body() }
        return try with(key, value) { try with(options.dropFirst(), body) }
    }

    /// Runs `body`, and returns its result with the errors that GDAL reported on this thread meanwhile.
    public static func capturing<T>(_ body: () throws -> T) rethrows -> Captured<T> {
        start()
        CPLErrorReset()
        let collector = ErrorCollector()
        CPLPushErrorHandlerEx(
            { kind, number, message in
                ReadWatch.noteGDALMessage(kind, message)
                guard kind.rawValue >= CE_Failure.rawValue, let message,
                    let userData = CPLGetErrorHandlerUserData()
                else { return }
                Unmanaged<ErrorCollector>.fromOpaque(userData).takeUnretainedValue().add(number, message)
            }, Unmanaged.passUnretained(collector).toOpaque())
        defer { CPLPopErrorHandler() }
        let value = try withExtendedLifetime(collector, body)
        // GDAL resets its last error when it has recovered.
        guard CPLGetLastErrorType().rawValue >= CE_Failure.rawValue else {
            return Captured(value: value, errors: [])
        }
        if collector.messages.isEmpty { collector.add(CPLGetLastErrorNo(), CPLGetLastErrorMsg()) }
        return Captured(value: value, errors: collector.messages)
    }
}

/// Collects the errors of a GDAL call.
private final class ErrorCollector {
    private(set) var messages: [GDALMessage] = []

    func add(_ number: CPLErrorNum, _ message: UnsafePointer<CChar>) {
        let text = String(cString: message)
        guard !text.isEmpty else { return }
        messages.append(
            GDALMessage(
                text: Location.restoringPaths(in: text), failure: ReadFailure(number: number, message: text),
                isFromPlugin: ReadFailure.encoded(by: number) != nil))
    }
}

/// One error of GDAL.
package struct GDALMessage {
    /// The message, with internal paths replaced by the original ones.
    package let text: String
    /// The kind of read failure, if the message reveals it.
    let failure: ReadFailure?
    /// Whether the error comes from a `PluginFile`, and GDAL has only forwarded it.
    let isFromPlugin: Bool
}

/// The result of a GDAL call, with the errors that it reported.
public struct Captured<T> {
    public let value: T
    /// All errors in order. A driver's later errors often hide the root cause.
    package let errors: [GDALMessage]

    /// The first error that names a cause, or else the last one.
    private var rootCause: GDALMessage? { errors.first { $0.failure != nil } ?? errors.last }

    /// GDAL's error message, or nil if there was no error.
    public var message: String? { rootCause?.text }

    /// The kind of read failure, if the message reveals it.
    package var failure: ReadFailure? { rootCause?.failure }

    /// The error of a `PluginFile`; nil for GDAL's own.
    package var pluginError: RasterError? {
        rootCause.flatMap { $0.isFromPlugin ? RasterError($0.text, $0.failure) : nil }
    }
}
