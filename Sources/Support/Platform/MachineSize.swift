import Foundation

/// Detects the cores and memory available to this process, respecting container and batch system limits.
public enum MachineSize {
    /// The number of usable cores, at least 1. It is limited by the CPU affinity (taskset(1), cpusets), the
    /// control groups' quota and the batch system's allocation.
    public static var cores: Int {
        let total = ProcessInfo.processInfo.activeProcessorCount
        let quota = ControlGroups.current.processors ?? Double(total)
        let allocated = allocation.cores ?? total / allocation.processes
        return max(1, min(total, allocated, allowedProcessors ?? total, Int(min(quota, 1e6).rounded(.up))))
    }

    /// The usable memory in bytes: the minimum of physical memory, the control groups' limit and the batch
    /// system's allocation.
    public static var memory: Int {
        let total = Int(clamping: ProcessInfo.processInfo.physicalMemory)
        return min(
            total / allocation.processes, allocation.memory ?? .max, ControlGroups.current.memory ?? .max)
    }

    private static let allocation = Allocation(ProcessInfo.processInfo.environment)

    /// The number of processors in the affinity mask (proc(5)), which may include absent ones.
    private static var allowedProcessors: Int? {
        let name = "Cpus_allowed:"
        let lines = ProcFile.text("/proc/self/status").split(separator: "\n")
        return lines.first { $0.hasPrefix(name) }.map { line in
            line.dropFirst(name.count).compactMap(\.hexDigitValue).reduce(0) { $0 + $1.nonzeroBitCount }
        }
    }
}
