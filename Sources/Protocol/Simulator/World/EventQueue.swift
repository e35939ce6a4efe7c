// The priority queue of the discrete-event simulation. Simultaneous events keep their insertion order, so a
// run depends only on its seed (Invariants.md, S14).

/// An event at a point in simulated time. The meaning of the operands `a` and `b` depends on its kind.
struct Event {
    enum Kind: UInt8 {
        /// The timer of machine `a` fires, if its process still has generation `b`.
        case timer
        /// The packet in slot `a` arrives.
        case datagram
        /// The next frame on link `a` arrives in direction `b`.
        case pump
        /// The connection attempt in slot `a` reaches its host.
        case dial
        /// Machine `a` receives the delayed input that `b` identifies.
        case input
        /// The closure in slot `b` runs, usually to do I/O or computation for a job.
        case work
        /// Machine `a` resumes after a stall.
        case wake
        /// The process of generation `b` on machine `a` finishes handling an input.
        case free
        /// The fault at index `a` of the schedule is injected.
        case fault
        case sweep
    }

    let time: Int64
    let number: UInt64
    let kind: Kind
    let a: Int32
    let b: Int32

    @inline(__always)
    static func < (x: Event, y: Event) -> Bool {
        x.time < y.time || (x.time == y.time && x.number < y.number)
    }
}

/// A four-ary heap: shallower than a binary one, and its children share a cache line or two.
struct EventQueue {
    private var heap: [Event] = []
    private var pushCount: UInt64 = 0

    var count: Int { heap.count }

    /// The moment of the next event.
    var nextTime: Int64 { heap.first?.time ?? .max }

    mutating func push(_ kind: Event.Kind, at time: Int64, _ a: Int, _ b: Int = 0) {
        pushCount += 1
        let event = Event(
            time: time, number: pushCount, kind: kind, a: Int32(truncatingIfNeeded: a),
            b: Int32(truncatingIfNeeded: b))
        heap.append(event)
        heap.withUnsafeMutableBufferPointer { cells in
            var at = cells.count - 1
            while at > 0 {
                let parent = (at - 1) >> 2
                guard event < cells[parent] else { break }
                cells[at] = cells[parent]
                at = parent
            }
            cells[at] = event
        }
    }

    mutating func pop() -> Event? {
        guard let last = heap.popLast() else { return nil }
        guard let first = heap.first else { return last }
        heap.withUnsafeMutableBufferPointer { cells in
            let count = cells.count
            var at = 0
            while true {
                let child = at << 2 + 1
                if child >= count { break }
                var least = child
                var other = child + 1
                while other < min(child + 4, count) {
                    if cells[other] < cells[least] { least = other }
                    other += 1
                }
                guard cells[least] < last else { break }
                cells[at] = cells[least]
                at = least
            }
            cells[at] = last
        }
        return first
    }
}

/// Values that wait in numbered slots, so that events stay small.
struct Slots<Value> {
    private var values: [Value?] = []
    private var free: [Int] = []

    mutating func put(_ value: Value) -> Int {
        if let slot = free.popLast() {
            values[slot] = value
            return slot
        }
        values.append(value)
        return values.count - 1
    }

    mutating func take(_ slot: Int) -> Value {
        guard let value = values[slot] else { preconditionFailure("slot \(slot) of \(Value.self) is empty") }
        values[slot] = nil
        free.append(slot)
        return value
    }
}
