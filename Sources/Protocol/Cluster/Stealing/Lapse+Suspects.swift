extension Claims.Lapse {
    /// Returns the tasks that may have crashed the node. A task that crashes at once is in no heartbeat, so
    /// these include all that `ClaimedWork.next` could have chosen next.
    ///
    /// - Parameters:
    ///   - free: the tasks that no other node has stolen since.
    ///   - finished: the tasks that have given a result, even if it is lost.
    func suspects(in plan: JobPlan, slots: Int, free: TaskSet, finished: TaskSet) -> [TaskID] {
        // Each slot may also have finished a task whose report was lost.
        let count = 2 * max(1, slots)
        // Among tasks whose costs differ by less than a factor of two, the position decides.
        func leaders(_ tasks: [TaskID], by rank: (TaskID) -> Double) -> [TaskID] {
            let top = tasks.map(rank).sorted(by: >).prefix(count).last ?? 0
            var best: [Double] = []
            return tasks.filter { task in
                let value = rank(task)
                guard 2 * value >= top, best.count < count || value > best[count - 1] else { return false }
                best = Array((best + [value]).sorted(by: >).prefix(count))
                return true
            }
        }
        let waiting = queued.subtracting(TaskSet(running)).subtracting(finished)
        return running
            + [waiting.tasks, waiting.intersection(free).tasks].flatMap { tasks in
                leaders(tasks) { plan.cost($0) }
                    + (slots > 1 ? leaders(tasks.reversed()) { 1 / plan.cost($0) } : [])
            }
    }
}
