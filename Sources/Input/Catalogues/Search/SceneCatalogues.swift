public import Foundation
import Mosaic

/// What a node shows of services to people who choose scenes. May wait for the network.
public protocol SceneCatalogues: Sendable {
    /// The services that this machine knows.
    var states: [SceneServiceState] { get }

    /// The small picture of a scene.
    ///
    /// - Throws: `CredentialsMissing`; else a sentence: there is no such scene, or no picture.
    func quickLook(of scene: SceneName) throws -> QuickLook
}

/// A service as this machine can use it.
public struct SceneServiceState: Codable, Hashable, Sendable {
    /// What requests call it.
    public var name: String
    /// Those that are searched when a request names none.
    public var collections: [String] = []
    /// Whether it asks for a login or keys.
    public var needsCredentials = false
    /// Why jobs cannot read its scenes now, and what to do; nil: they can.
    public var obstacle: String?

    /// An open service.
    public init(name: String) { self.name = name }

    enum CodingKeys: String, CodingKey {
        case name, collections
        case needsCredentials = "needs_credentials"
        case obstacle
    }
}

/// Names a scene to its service.
public struct SceneName: Codable, Hashable, Sendable {
    /// The service's name; an address names none.
    public var service: String
    public var collection: String
    public var id: String

    /// An item of a service.
    public init(service: String, collection: String, id: String) {
        (self.service, self.collection, self.id) = (service, collection, id)
    }
}

/// A small picture of a scene.
public struct QuickLook: Sendable {
    /// `image/png`, `image/jpeg` or `image/webp`.
    public let type: String
    public let bytes: Data

    /// nil for bytes that do not begin like a picture of these formats.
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
