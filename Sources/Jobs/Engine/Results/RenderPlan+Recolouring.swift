import Basics
package import Blobs
import Foundation
import Plans
package import Requests
import Writers

// Reuses task results that differ only in their colour ranges. A sampled range follows the scenes, so one new
// scene would otherwise invalidate every period of a series (Names.md, Updates).
extension RenderPlan {
    /// Returns the keys that the tasks would have with the ranges of other outputs, or nil if those are the
    /// same. The range of an RGB output is never replaced, because its stored pixels depend on it.
    package func keys(withRangesOf others: [OutputLayer]) -> [ContentHash]? {
        let ranges = Dictionary(others.map { ($0.name, $0.range) }) { first, _ in first }
        var other = plan
        for (number, layer) in plan.layers.enumerated() where !layer.isTrueColour {
            other.layers[number].range = ranges[layer.name] ?? layer.range
        }
        guard other.layers != plan.layers else { return nil }
        return other.tasks.map(TaskKeys(of: other, fingerprint: fingerprint).key)
    }

    /// Draws the images of a result again with this plan's ranges, and stores and pins it as that of a task.
    ///
    /// - Parameter entry: the result under the task's key from `keys(withRangesOf:)`.
    /// - Throws: an error if the result is damaged or cannot be stored.
    package func recolour(_ entry: BlobStore.Entry, asTask number: Int, in store: BlobStore) throws {
        try verifyKey(ofTask: number)
        let file = FileHandle(fileDescriptor: try store.open(entry), closeOnDealloc: true)
        try file.seek(toOffset: UInt64(BlobStore.Entry.headBytes))
        var data = try file.readToEnd() ?? Data()
        try data.withUnsafeMutableBytes { (bytes: UnsafeMutableRawBufferPointer) in
            let blob = try Blob(parsing: UnsafeRawBufferPointer(bytes), byteCount: bytes.count)
            guard bytes.count == entry.length, blob.fits(plan.tasks[number], of: plan) else {
                throw EngineError("the cached result does not fit task \(number)")
            }
            for (stored, output) in zip(blob.layers, plan.layers) where !output.isTrueColour {
                try Self.draw(stored, of: blob, as: output, in: bytes)
            }
            _ = try store.put(keys[number], UnsafeRawBufferPointer(bytes), counters: entry.counters)
        }
    }

    /// Overwrites the palette indices of one output.
    private static func draw(
        _ stored: Blob.Layer, of blob: Blob, as output: OutputLayer, in bytes: UnsafeMutableRawBufferPointer
    ) throws {
        guard let start = bytes.baseAddress?.assumingMemoryBound(to: UInt8.self) else { return }
        let (edge, coder) = (Grid.blockEdge, FloatBlockCoder(storage: output.storage))
        let values = UnsafeMutablePointer<Float>.allocate(capacity: edge * edge)
        defer { values.deallocate() }
        let blocks = PixelWindow(x: 0, y: 0, width: blob.columns, height: blob.rows).blocks
        for (block, part) in zip(blocks, stored.levels[0]) where part.length > 0 {
            let image = stored.palette[block.y / edge]
            guard image.length == block.height * blob.columns else {
                throw EngineError("the image of a cached result has the wrong size")
            }
            try coder.decode(
                UnsafeRawBufferPointer(start: start + part.offset, count: part.length), into: values)
            for row in 0..<block.height {
                output.quantise(
                    values + row * edge, columns: block.width, rows: 1,
                    into: start + image.offset + row * blob.columns + block.x, rowBytes: blob.columns)
            }
        }
    }
}
