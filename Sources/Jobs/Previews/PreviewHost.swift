package import Engine
package import Functions
package import Requests
package import Scenes

/// What previews need from the node that computes them. Each call may block.
package struct PreviewHost: Sendable {
    let find: SceneSearching
    let providers: @Sendable (MosaicRequest) throws -> SceneProviders
    let gapsInLists: @Sendable () -> [String]
    let signer: (any FileSigner)?
    /// Is nil if the node runs no functions.
    let python: PythonPool?
    /// Is called with the request and its search results, before any scene is opened.
    package var willRead: @Sendable (MosaicRequest, PreviewView) throws -> Void = { _, _ in }

    /// - Parameters:
    ///   - providers: finds the nodes that have a request's files, within their scene roots.
    ///   - gapsInLists: says why a search of the nodes may miss scenes.
    package init(
        find: @escaping SceneSearching,
        providers: @escaping @Sendable (MosaicRequest) throws -> SceneProviders,
        gapsInLists: @escaping @Sendable () -> [String], signer: (any FileSigner)?, python: PythonPool?
    ) {
        self.find = find
        self.providers = providers
        self.gapsInLists = gapsInLists
        self.signer = signer
        self.python = python
    }
}
