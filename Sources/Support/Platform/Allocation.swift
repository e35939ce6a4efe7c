/// The cores and memory that a batch system or `mpirun` allocated to this process, read from environment
/// variables. Not every site enforces them with control groups, and several processes may share one group.
struct Allocation: Equatable {
    /// The number of processes of the same launch on this machine, including this one.
    private(set) var processes = 1
    /// The number of cores for this process, or nil if it is unknown.
    private(set) var cores: Int?
    /// The memory for this process in bytes, or nil if it is unknown.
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
        let machineCores =
            number("SLURM_CPUS_ON_NODE")
            ?? environment["PBS_JOBID"].flatMap { _ in number("NCPUS", "PBS_NUM_PPN") }
        // The ranks that `mpirun` starts within one task divide it.
        let taskCores = number("SLURM_CPUS_PER_TASK")
        cores = [taskCores, machineCores.map { max(1, $0 / processes) }].compactMap(\.self).min()
        // Slurm gives memory in MiB, and 0 means all of the machine's memory.
        let byCore = number("SLURM_MEM_PER_CPU").map { size in
            let processShare = machineCores.map { (size << 20) * min($0, 4096) / processes } ?? .max
            return min(processShare, (size << 20) * min(cores ?? 1, 4096))
        }
        memory = [byCore, number("SLURM_MEM_PER_NODE").map { ($0 << 20) / processes }].compactMap(\.self)
            .min()
    }

    /// Returns one machine's entry of a Slurm list, in which `2(x3),1` means 2, 2, 2, 1.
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
