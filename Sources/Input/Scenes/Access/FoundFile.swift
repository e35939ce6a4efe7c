public import Foundation

/// Identifies an asset file of a catalogue search result, with everything that is needed to sign its URL.
public struct FoundFile: Codable, Hashable, Sendable {
    /// The name or URL of the STAC service that lists the scene, as the request gives it.
    public var stac: String
    public var collection: String
    /// The item's id.
    public var scene: String
    /// The asset's key in the item.
    public var asset: String
    /// The address in the catalogue.
    public var href: String

    /// Creates a reference to an asset of the item `scene` in a collection.
    public init(stac: String, collection: String, scene: String, asset: String, href: String) {
        self.stac = stac
        self.collection = collection
        self.scene = scene
        self.asset = asset
        self.href = href
    }
}

/// A URL with the authorisation that its server needs, which may expire.
public struct SignedAddress: Codable, Hashable, Sendable {
    public var url: String
    /// The expiry time, or nil if the URL does not expire.
    public var ends: Date?
    /// The HTTP headers to send with the URL.
    public var fields: [String: String]?
    /// Additional hosts that may receive the headers.
    public var fieldHosts: [String]?
    /// The advice to append to the error message if the server rejects the URL.
    public var remedy: String?

    /// Creates a URL that is valid until `ends`.
    public init(url: String, ends: Date? = nil) {
        self.url = url
        self.ends = ends
    }
}

/// Signs the URLs of search results just before they are read, so that stored jobs hold no signatures.
public protocol FileSigner: Sendable {
    /// Whether a service's files need no signature, as far as is known here.
    func isOpen(_ stac: String) -> Bool

    /// Returns a currently valid URL for the file. The call may block on the network.
    ///
    /// - Parameter isRefused: whether the server rejected the previous signed URL.
    /// - Throws: `CredentialsMissing`; other errors as `RasterError`, which says whether waiting may help.
    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress
}

/// Reports that a service requires credentials which this machine lacks.
public struct CredentialsMissing: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// - Parameter description: a sentence that names the variables and the machine.
    public init(_ description: String) { self.description = description }
}
