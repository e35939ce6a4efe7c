package import Requests

// A band is a large value. Copying the bands of thousands of scenes into arrays would delay each job's start.

extension Scene {
    /// Returns one value for each of `allBands`, and copies each band only once.
    package func mapBands<Value>(_ value: (Band) -> Value) -> [Value] {
        var values = bands.values.map(value)
        if let classification { values.append(value(classification)) }
        return values
    }

    /// The addresses of the files of all bands and of the mask.
    package var addresses: [String] { Array(mapBands(\.addresses).joined()) }
}

extension Band {
    /// The addresses of `files`.
    package var addresses: [String] { files.map(\.address) }
}
