public import Mosaic
import Raster

extension MosaicRequest {
    /// The request as others may see it: its URLs open nothing.
    public var withoutSecrets: MosaicRequest {
        var request = self
        request.items = withoutFieldText.items
        request.scenes = request.scenes.map(\.withoutSecrets)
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
            scene.service = scene.service?.withoutSecrets
            for (name, band) in scene.bands { scene.bands[name]?.href = band.href.withoutSecrets }
            return scene
        }
        return request
    }
}
