package import Hummingbird

/// A plug-in that adds routes and pages to a node's web server, as the data share does.
package protocol WebExtension: Sendable {
    /// The module whose `Resources` hold the pages. They override built-in files of the same name, such as
    /// `parts.js`.
    var module: String { get }

    func addRoutes(to router: Router<BasicRequestContext>, of server: WebServer)
}
