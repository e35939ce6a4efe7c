public import Foundation

/// Provides the status of catalogue services and scene thumbnails to a node. Calls may block on the network.
public protocol SceneCatalogues: Sendable {
    /// The services that this machine knows.
    var states: [SceneServiceState] { get }

    /// Fetches the thumbnail of a scene.
    ///
    /// - Throws: `CredentialsMissing`, or another error if the scene or its thumbnail does not exist.
    func quickLook(of scene: SceneName) throws -> QuickLook

    /// Lists the collections of a service, or describes the bands of one.
    ///
    /// - Throws: `CredentialsMissing`, or another error if the service is unknown or fails.
    func collections(_ query: CollectionQuery) throws -> [SceneCollection]
}

/// Reports whether this machine can use a catalogue service.
public struct SceneServiceState: Codable, Hashable, Sendable {
    /// The service's name in requests.
    public var name: String
    /// The collections that are searched when a request names none.
    public var collections: [String] = []
    /// Whether the service requires a login or access keys.
    public var needsCredentials = false
    /// The reason why jobs cannot read the service's scenes, with a remedy, or nil if they can.
    public var obstacle: String?

    /// Creates the status of a service that needs no credentials.
    public init(name: String) { self.name = name }

    enum CodingKeys: String, CodingKey {
        case name, collections
        case needsCredentials = "needs_credentials"
        case obstacle
    }
}

/// Identifies a scene in a catalogue service.
public struct SceneName: Codable, Hashable, Sendable {
    /// The name of a configured service. A URL is not accepted.
    public var service: String
    public var collection: String
    public var id: String

    /// Creates the name of the STAC item `id` in a collection of a service.
    public init(service: String, collection: String, id: String) {
        self.service = service
        self.collection = collection
        self.id = id
    }
}

/// An encoded thumbnail of a scene.
public struct QuickLook: Sendable {
    /// `image/png`, `image/jpeg` or `image/webp`.
    public let type: String
    public let bytes: Data

    /// Returns nil unless the bytes start with the signature of PNG, JPEG or WebP.
    public init?(_ bytes: Data) {
        let start = [UInt8](bytes.prefix(12))
        if start.starts(with: [0x89, 0x50, 0x4E, 0x47, 0x0D, 0x0A, 0x1A, 0x0A]) {
            type = "image/png"
        } else if start.starts(with: [0xFF, 0xD8, 0xFF]) {
            type = "image/jpeg"
        } else if start.starts(with: "RIFF".utf8), start.dropFirst(8).elementsEqual("WEBP".utf8) {
            type = "image/webp"
        } else {
            return nil
        }
        self.bytes = bytes
    }
}
