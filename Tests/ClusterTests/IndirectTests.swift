import Cluster
import TestSupport
import Testing

struct IndirectTests {
    private struct Holder: Hashable {
        @Indirect var numbers = Array(1...3)
    }

    @Test func aCopyKeepsItsValue() {
        var first = Holder()
        let second = first
        first.numbers.append(4)
        expectTrue(second.numbers == [1, 2, 3] && first != second)
        first.numbers.removeLast()
        expectEqual(Set([first, second]).count, 1)
    }

    /// Otherwise each event would copy the arrays of its whole job.
    @Test func aChangeCopiesNothing() {
        var holder = Holder()
        let before = holder.numbers.withUnsafeBufferPointer(\.baseAddress)
        holder.numbers[0] = 5
        expectEqual(holder.numbers.withUnsafeBufferPointer(\.baseAddress), before)
    }
}
