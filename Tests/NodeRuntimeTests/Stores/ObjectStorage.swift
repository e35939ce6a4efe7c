import CGDAL
import Foundation
import TestSupport
import Testing

@testable import Files
@testable import ObjectStorage

/// A mock S3 or Azure server on loopback, which exits with the test process.
final class ObjectStorage: @unchecked Sendable {
    enum Kind: String { case s3, azure }

    static let s3 = Result { try ObjectStorage(.s3) }
    static let azure = Result { try ObjectStorage(.azure) }

    private static let repository = URL(filePath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent().path

    private static let python = PythonEnvironment.python(with: "moto")

    static let hasS3 = python != nil
    static let noS3: Comment =
        "no Python with moto's server: set ARBUTUS_TEST_PYTHON or run scripts/setup --test"

    let port: Int
    private let folder: String
    private let process = Process()
    /// The server's stdin. The server exits when this pipe closes.
    private let input = Pipe()

    private init(_ kind: Kind) throws {
        folder = NSTemporaryDirectory() + "arbutus-storage-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let output = Pipe()
        process.executableURL = URL(filePath: Self.python ?? "/usr/bin/python3")
        process.arguments = [
            Self.repository + "/Tests/python/object_store.py", kind.rawValue, folder,
        ]
        (process.standardInput, process.standardOutput) = (input, output)
        process.standardError = FileHandle.nullDevice
        try process.run()
        var line = Data()
        while let byte = try output.fileHandleForReading.read(upToCount: 1), !byte.isEmpty,
            byte != Data("\n".utf8)
        {
            line += byte
        }
        port = try unwrap(Int(String(decoding: line, as: UTF8.self)), "the server did not start")
        GDALRuntime.start()
        let key = Data(repeating: UInt8(ascii: "k"), count: 64).base64EncodedString()
        let options =
            switch kind {
            case .s3:
                [
                    "AWS_S3_ENDPOINT": "127.0.0.1:\(port)", "AWS_HTTPS": "NO", "AWS_VIRTUAL_HOSTING": "FALSE",
                    "AWS_ACCESS_KEY_ID": "test", "AWS_SECRET_ACCESS_KEY": "test", "AWS_REGION": "us-east-1",
                    "CPL_AWS_EC2_API_ROOT_URL": "http://127.0.0.1:\(port)",
                ]
            case .azure:
                [
                    "AZURE_STORAGE_CONNECTION_STRING": connection(key: key),
                    "CPL_AZURE_VM_API_ROOT_URL": "disabled",
                ]
            }
        for (name, value) in options { CPLSetConfigOption(name, value) }
    }

    /// Returns an Azure connection string that points at this server.
    func connection(key: String) -> String {
        let endpoint = "http://127.0.0.1:\(port)/devstoreaccount1"
        return "DefaultEndpointsProtocol=http;AccountName=devstoreaccount1;AccountKey=\(key);"
            + "BlobEndpoint=\(endpoint);DfsEndpoint=\(endpoint)"
    }

    /// Makes the server refuse requests whose first line contains the text. Pass nil to accept all again.
    func refuse(_ text: String?) throws {
        let path = folder + "/refused"
        if let text { return try Data(text.utf8).write(to: URL(filePath: path)) }
        if FileManager.default.fileExists(atPath: path) { try FileManager.default.removeItem(atPath: path) }
    }

    /// Counts the requests so far whose first line contains the text.
    func count(_ text: String) throws -> Int {
        try String(contentsOfFile: folder + "/requests", encoding: .utf8).split(separator: "\n")
            .count { $0.contains(text) }
    }

    /// Makes a bucket or container, and gives the address of a folder in it.
    func bucket(_ name: String, _ scheme: String) throws -> StoreAddress {
        let address = try StoreAddress("\(scheme)://\(name)/mosaics")
        let made = GDALRuntime.capturing {
            VSIMkdir(
                address.path(of: []).replacing("/vsiadls/", with: "/vsiaz/").replacing("/mosaics", with: ""),
                0o755)
        }
        try #require(made.value == 0, "\(made.message ?? "no reason")")
        return address
    }
}
