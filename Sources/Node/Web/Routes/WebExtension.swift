package import Hummingbird

/// A further part of a node's HTTP API, with the pages that belong to it: the data share is one.
package protocol WebExtension: Sendable {
    /// The module whose `Resources` have its pages. A file there takes the place of one of this module that
    /// has its name, such as `parts.js`.
    var module: String { get }

    func addRoutes(to router: Router<BasicRequestContext>, of server: WebServer)
}
