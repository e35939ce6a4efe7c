/// What a batch system or `mpirun` gave this process, by the variables that they set. Not every site holds a
/// process to that with control groups, and where it does, the processes of a machine may share one.
struct Allocation: Equatable {
    /// Processes of the same launch on this machine, this one among them.
    private(set) var processes = 1
    /// Processors of this process alone; nil: not told.
    private(set) var cores: Int?
    /// Bytes of this process alone; nil: not told.
    private(set) var memory: Int?

    init(_ environment: [String: String]) {
        func number(_ names: String...) -> Int? {
            names.lazy.compactMap { environment[$0].flatMap { Int($0) } }.first { (1..<1 << 30).contains($0) }
        }
        // Slurm sees one task on a machine where `mpirun` starts several.
        let ranks = number("OMPI_COMM_WORLD_LOCAL_SIZE", "MPI_LOCALNRANKS")
        let tasks = environment["SLURM_STEP_TASKS_PER_NODE"].flatMap {
            Self.count(in: $0, at: environment["SLURM_NODEID"].flatMap { Int($0) } ?? 0)
        }
        let processes = ranks ?? tasks ?? 1
        self.processes = processes
        let ofMachine =
            number("SLURM_CPUS_ON_NODE")
            ?? environment["PBS_JOBID"].flatMap { _ in number("NCPUS", "PBS_NUM_PPN") }
        // The ranks that `mpirun` starts within one task divide it.
        let ofTask = number("SLURM_CPUS_PER_TASK")
        cores = [ofTask, ofMachine.map { max(1, $0 / processes) }].compactMap(\.self).min()
        // In MiB; 0 stands for all that the machine has.
        let byCore = number("SLURM_MEM_PER_CPU").map { size in
            let all = ofMachine.map { (size << 20) * min($0, 4096) / processes } ?? .max
            return min(all, (size << 20) * min(cores ?? 1, 4096))
        }
        memory = [byCore, number("SLURM_MEM_PER_NODE").map { ($0 << 20) / processes }].compactMap(\.self)
            .min()
    }

    /// The number of one machine in a list as Slurm writes it: `2(x3),1` is 2, 2, 2, 1.
    private static func count(in list: String, at machine: Int) -> Int? {
        var left = machine
        for entry in list.split(separator: ",") {
            let numbers = entry.split { !$0.isNumber }.compactMap { Int($0) }
            guard let count = numbers.first, count > 0, left >= 0 else { return nil }
            left -= numbers.count > 1 ? numbers[1] : 1
            if left < 0 { return count }
        }
        return nil
    }
}
