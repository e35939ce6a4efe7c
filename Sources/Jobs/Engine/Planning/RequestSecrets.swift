import Basics
import Functions
import Products
public import Requests

extension MosaicRequest {
    /// A copy of the request that is safe to show, with credentials and signatures removed from its URLs.
    public var withoutSecrets: MosaicRequest {
        var request = withoutFunctionCode
        request.items = withoutFieldText.items
        request.scenes = request.scenes.map(SourceAddress.withoutSecrets)
        request.clip = request.clip?.withoutSecrets
        request.fields = fieldsPath?.withoutSecrets ?? fields
        request.maskFile = request.maskFile?.withoutSecrets
        request.layers = request.layers?.mapValues(\.withoutSecrets)
        request.models = models?.mapValues { PlannedModel.isAddress($0) ? $0.withoutSecrets : $0 }
        request.like = request.like?.withoutSecrets
        if var search = request.search {
            search.stac = search.stac.withoutSecrets
            search.also = search.also?.map(\.withoutSecrets)
            request.search = search
        }
        request.found = request.found?.map { scene in
            var scene = scene
            scene.itemProperties = nil
            scene.service = scene.service?.withoutSecrets
            for (name, band) in scene.bands { scene.bands[name]?.href = band.href.withoutSecrets }
            return scene
        }
        return request
    }

    /// A copy with digests in place of a function's code and embedded files, which may hold secrets.
    var withoutFunctionCode: MosaicRequest {
        func digest(_ text: String) -> String {
            PlannedModel.isAddress(text) ? text : "BLAKE2b \(FunctionFiles.digest(ofInline: text) ?? "")"
        }
        var request = self
        (request.functionCode, request.functionFiles) = (
            functionCode.map(digest), functionFiles?.mapValues(digest)
        )
        return request
    }
}
