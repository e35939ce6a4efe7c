import Basics
import Cluster
import HTTPTypes
import Hummingbird
import NodeRuntime
import NodeState
import Requests
import Threads

// Serves `/artifacts/NAME/…` so that a client reads all parts of a file from one version (Names.md, Files).

extension WebServer {
    /// Returns the response for a file whose URL has a name, or nil if it has the id of a job.
    func namedFile(_ request: Request, _ context: some RequestContext) async throws -> Response? {
        let (name, wanted) = try (context.parameters.require("id"), context.parameters.require("file"))
        guard ResultName.isValid(name) else { return nil }
        let current = try await job(context)
        let fields = request.headers
        let isOpening =
            request.method == .head || fields[.ifRange] != nil
            || fields[.range]?.hasPrefix("bytes=0-") != false
        let forwarded = HTTPField.Name("X-Forwarded-For").flatMap { fields[$0] }
        let reader = [fields[.clientAddress], forwarded, fields[.userAgent], request.uri.path].map {
            $0 ?? ""
        }
        let version = openedVersions.version(for: reader, current: current.id, isOpening: isOpening)
        guard let opened = await node.job(version) else {
            throw Problem(
                .gone, "the version of \(name) that was being read has been deleted; open the file again")
        }
        let file = try await resolvingLatest(wanted, in: opened)
        if file.hasSuffix(".vrt"),
            let text = try await withGatewayErrors({ try await node.results.joinedFile(file, of: opened) })
        {
            // GDAL looks for the sheets beside the URL that it was given, not beside the target of a
            // redirect.
            let pinned = text.replacing(#""1">sheets/"#, with: #""1">../\#(version)/sheets/"#)
            return try await response(pinned, type: SheetFiles.vrtType, request)
        }
        // GDAL keeps the target of a redirect for all its reads only if that looks like a signed URL of S3.
        let pin =
            file.hasSuffix(".tif")
            ? "Expires=\(Int(node.clock.unixTime) + 366 * 86_400)&X-Amz-Signature=none" : nil
        let query = [request.uri.query, pin].compactMap(\.self).joined(separator: "&")
        let folders = request.uri.path.split(separator: "/").dropFirst(2).dropLast()
        let rest = (folders + [file[...]]).joined(separator: "/")
        return Response(
            status: .temporaryRedirect,
            headers: [.location: "/artifacts/\(version)/\(rest)" + (query.isEmpty ? "" : "?\(query)")])
    }

    /// Turns `ndvi_latest.tif` into the name of the last period's file, and returns other names unchanged.
    private func resolvingLatest(_ file: String, in job: JobView) async throws -> String {
        let stem = String(file.prefix { $0 != "." })
        guard stem.hasSuffix(JobGrid.latestPeriod),
            let grid = try await withGatewayErrors({ try await node.plans.grid(of: job) }),
            let index = grid.layerIndex(named: stem)
        else { return file }
        return grid.layers[index].name + file.dropFirst(stem.count)
    }
}
