// This extension splits sets of tasks for work stealing, by predicted cost in plan order. If inputs have to
// be transferred, it also considers the cost per input byte (Stealing.md, What a victim gives).

extension JobPlan {
    /// Returns the suffix of `set` whose predicted cost is nearest to `goal`, with at least one task if `set`
    /// has any.
    public func tail(of set: TaskSet, cost goal: Double) -> TaskSet {
        var tail = TaskSet()
        var taken = 0.0
        for range in set.ranges.reversed() {
            let whole = cost(before: range.upper) - cost(before: range.lower)
            if taken + whole <= goal {
                tail.insert(range)
                taken += whole
                continue
            }
            // A binary search finds the cut in this range that is nearest to the goal.
            var (low, high) = (range.lower, range.upper)
            while low < high {
                let middle = (low + high) / 2
                let cut = taken + cost(before: range.upper) - cost(before: middle)
                if cut <= goal { high = middle } else { low = middle + 1 }
            }
            if low > range.lower {
                let under = goal - (taken + cost(before: range.upper) - cost(before: low))
                let over = cost(TaskID(low - 1)) - under
                if over < under || (tail.isEmpty && low == range.upper) { low -= 1 }
            }
            tail.insert(TaskRange(low, range.upper))
            break
        }
        if tail.isEmpty, let last = set.ranges.last { tail.insert(TaskRange(last.upper - 1, last.upper)) }
        return tail
    }

    /// Returns the prefix of `set` whose predicted cost is nearest to `goal`, with at least one task if `set`
    /// has any.
    public func head(of set: TaskSet, cost goal: Double) -> TaskSet {
        let all = cost(set)
        guard all > goal else { return set }
        let rest = tail(of: set, cost: all - goal)
        let head = set.subtracting(rest)
        return head.isEmpty ? TaskSet(set.first.map { [$0] } ?? []) : head
    }

    /// Returns tasks worth about `goal` with the highest cost per input byte, so that a thief fetches the
    /// least. Among similar tasks it takes the last.
    func heaviest(of set: TaskSet, cost goal: Double) -> TaskSet {
        ranked(set, by: groupsByCostPerByte.reversed(), cost: goal)
    }

    /// Returns the tasks with the lowest cost per input byte, which save the most traffic if run where the
    /// inputs are.
    func lightest(of set: TaskSet, cost goal: Double) -> TaskSet {
        ranked(set, by: groupsByCostPerByte, cost: goal)
    }

    private func ranked(_ set: TaskSet, by groupsByCostPerByte: [TaskSet], cost goal: Double) -> TaskSet {
        var ranked = TaskSet()
        var left = goal
        for alike in groupsByCostPerByte {
            let some = set.intersection(alike)
            guard !some.isEmpty else { continue }
            guard cost(some) < left else {
                let tail = tail(of: some, cost: left)
                // Omitting a tail that costs over twice the remainder ends nearer to the goal.
                return !ranked.isEmpty && cost(tail) > 2 * left ? ranked : ranked.union(tail)
            }
            ranked = ranked.union(some)
            left -= cost(some)
        }
        return ranked
    }
}
