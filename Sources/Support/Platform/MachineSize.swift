import Foundation
import Raster

/// How much of the machine this process may use: all of it, unless it was started with less.
public enum MachineSize {
    /// Processors, at least 1: those that the process may run on (taskset(1), cpusets), or as many as its
    /// control groups give it time for, or a batch system gave it.
    public static var cores: Int {
        let there = ProcessInfo.processInfo.activeProcessorCount
        let share = ControlGroups.own.processors ?? Double(there)
        let given = allocation.cores ?? there / allocation.processes
        return max(1, min(there, given, allowedProcessors ?? there, Int(min(share, 1e6).rounded(.up))))
    }

    /// Bytes of memory, of the machine or of the control group that allows least, or what a batch system
    /// gave.
    public static var memory: Int {
        let there = Int(clamping: ProcessInfo.processInfo.physicalMemory)
        return min(there / allocation.processes, allocation.memory ?? .max, ControlGroups.own.memory ?? .max)
    }

    private static let allocation = Allocation(ProcessInfo.processInfo.environment)

    /// The processors that proc(5) names for this process; some of them may not be there.
    private static var allowedProcessors: Int? {
        let name = "Cpus_allowed:"
        let lines = ProcFile.text("/proc/self/status").split(separator: "\n")
        return lines.first { $0.hasPrefix(name) }.map { line in
            line.dropFirst(name.count).compactMap(\.hexDigitValue).reduce(0) { $0 + $1.nonzeroBitCount }
        }
    }
}
