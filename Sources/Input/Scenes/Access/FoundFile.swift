public import Foundation
import Mosaic

/// A file of a found scene as its catalogue names it: enough to have it signed.
public struct FoundFile: Codable, Hashable, Sendable {
    /// The service that lists the scene, as the request names it.
    public var stac: String
    public var collection: String
    /// The item's id.
    public var scene: String
    /// The asset's key in the item.
    public var asset: String
    /// The address in the catalogue.
    public var href: String

    /// A file of the scene `scene` of a collection.
    public init(stac: String, collection: String, scene: String, asset: String, href: String) {
        (self.stac, self.collection, self.scene) = (stac, collection, scene)
        (self.asset, self.href) = (asset, href)
    }
}

/// A file's address as its server takes it for a while.
public struct SignedAddress: Codable, Hashable, Sendable {
    public var url: String
    /// When the server stops taking it; nil: never.
    public var ends: Date?
    /// Header fields that the server wants with it.
    public var fields: [String: String]?
    /// Further servers that may get them.
    public var fieldHosts: [String]?
    /// What to do when the server refuses it, as the end of a sentence.
    public var remedy: String?

    /// An address that is good until `ends`.
    public init(url: String, ends: Date? = nil) { (self.url, self.ends) = (url, ends) }
}

/// Signs the files of found scenes just before they are read: what a job keeps has no signature.
public protocol FileSigner: Sendable {
    /// Whether a service's files need no signature, as far as is known here.
    func isOpen(_ stac: String) -> Bool

    /// The file's address for now. May wait for the network.
    ///
    /// - Parameter isRefused: the server did not take the last one.
    /// - Throws: `CredentialsMissing`; other errors as `RasterError`, which says whether waiting may help.
    func sign(_ file: FoundFile, isRefused: Bool) throws -> SignedAddress
}

/// A service wants credentials, and this machine has none.
public struct CredentialsMissing: Error, Hashable, Sendable, CustomStringConvertible {
    public let description: String

    /// - Parameter description: a sentence that names the variables and the machine.
    public init(_ description: String) { self.description = description }
}
