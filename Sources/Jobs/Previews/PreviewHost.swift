package import Engine
package import Functions
package import Requests
package import Scenes

/// What previews need from the node that computes them. Each call may block.
package struct PreviewHost: Sendable {
    let find: SceneSearching
    let providers: @Sendable (MosaicRequest) throws -> SceneProviders
    let signer: (any FileSigner)?
    /// Is nil if the node runs no functions.
    let python: PythonPool?

    /// - Parameter providers: finds the nodes that have a request's files, within their scene roots.
    package init(
        find: @escaping SceneSearching,
        providers: @escaping @Sendable (MosaicRequest) throws -> SceneProviders,
        signer: (any FileSigner)?, python: PythonPool?
    ) {
        self.find = find
        self.providers = providers
        self.signer = signer
        self.python = python
    }
}
