import NodeRuntime
import Requests

extension JobGrid {
    /// Stands for the last period of a series in the name of a layer, as in `ndvi_latest`. URLs with the name
    /// of a result need it, because each version may end with another period.
    static let latestPeriod = "latest"

    /// Returns the position of a layer in `layers`. A layer that has this exact name takes precedence.
    func layerIndex(named name: String) -> Int? {
        if let index = layers.firstIndex(where: { $0.name == name }) { return index }
        return periods.indices.last { index in
            guard let period = periods[index] else { return false }
            return "\(layers[index].name.dropLast(period.count))\(Self.latestPeriod)" == name
        }
    }
}
