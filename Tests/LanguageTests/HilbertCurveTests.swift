import TestSupport
import Testing

@testable import Basics

/// Tests that the Hilbert curve, which orders tasks, visits each cell once and moves only between neighbours.
struct HilbertCurveTests {
    @Test(arguments: [1, 2, 4, 8, 32, 64])
    func visitsEveryCellOnceInAdjacentSteps(side: Int) {
        var cells = [(x: Int, y: Int)?](repeating: nil, count: side * side)
        for y in 0..<side {
            for x in 0..<side {
                let position = HilbertCurve.distance(x: x, y: y, side: side)
                expectTrue(
                    cells.indices.contains(position) && cells[position] == nil, "(\(x), \(y)) at \(position)")
                cells[position] = (x, y)
            }
        }
        let steps = zip(cells, cells.dropFirst()).map { abs($0!.x - $1!.x) + abs($0!.y - $1!.y) }
        #expect(steps.allSatisfy { $0 == 1 })
    }

    /// The smallest curve: up the left side, over, and down the right one.
    @Test func theFirstOrder() {
        let places = [(0, 0), (0, 1), (1, 1), (1, 0)].map { HilbertCurve.distance(x: $0.0, y: $0.1, side: 2) }
        expectEqual(places, [0, 1, 2, 3])
    }
}
