import TestSupport
import Testing

@testable import Platform

/// Tests how a process reads its CPU and memory allocation from the variables of Slurm, MPI and PBS.
struct AllocationTests {
    /// Parses `NAME=VALUE` pairs, and returns the processes on the machine, the cores and the memory in MiB.
    private func parsedLimits(_ text: String) -> [Int?] {
        let pairs = text.split(separator: " ").map { $0.split(separator: "=").map(String.init) }
        let allocation = Allocation(Dictionary(uniqueKeysWithValues: pairs.map { ($0[0], $0[1]) }))
        return [allocation.processes, allocation.cores, allocation.memory.map { $0 >> 20 }]
    }

    @Test func slurmAllocatesPerTaskOrPerMachine() {
        expectEqual(
            parsedLimits("SLURM_CPUS_PER_TASK=3 SLURM_CPUS_ON_NODE=12 SLURM_MEM_PER_CPU=500"), [1, 3, 1500])
        let step = "SLURM_STEP_TASKS_PER_NODE=4(x2),2 SLURM_CPUS_ON_NODE=8 SLURM_MEM_PER_NODE=8000"
        expectEqual(parsedLimits(step + " SLURM_NODEID=1"), [4, 2, 2000])
        expectEqual(parsedLimits(step + " SLURM_NODEID=2"), [2, 4, 4000])
    }

    @Test func ranksWithinOneTaskDivideIt() {
        let task = "SLURM_CPUS_PER_TASK=2 SLURM_MEM_PER_CPU=1000 SLURM_CPUS_ON_NODE="
        expectEqual(parsedLimits(task + "2 OMPI_COMM_WORLD_LOCAL_SIZE=2"), [2, 1, 1000])
        expectEqual(parsedLimits(task + "2 MPI_LOCALNRANKS=4"), [4, 1, 500])
        expectEqual(parsedLimits(task + "8 OMPI_COMM_WORLD_LOCAL_SIZE=4"), [4, 2, 2000])
    }

    @Test func mpirunAndPBS() {
        expectEqual(parsedLimits("OMPI_COMM_WORLD_LOCAL_SIZE=4"), [4, nil, nil])
        expectEqual(
            parsedLimits("MPI_LOCALNRANKS=4 SLURM_STEP_TASKS_PER_NODE=1 SLURM_CPUS_ON_NODE=8"), [4, 2, nil])
        expectEqual(parsedLimits("PBS_JOBID=7.server NCPUS=6"), [1, 6, nil])
    }

    @Test func uninformativeVariablesSetNoLimit() {
        expectEqual(parsedLimits("NCPUS=6 SLURM_MEM_PER_NODE=0 SLURM_CPUS_PER_TASK=many"), [1, nil, nil])
        expectEqual(
            parsedLimits("SLURM_STEP_TASKS_PER_NODE=0 SLURM_MEM_PER_CPU=99999999999999"), [1, nil, nil])
    }
}
