import Foundation
import Platform
import TestSupport
import Testing

/// Tests reading memory and CPU limits from Linux control groups, with a fake cgroup tree and proc(5) files.
final class ControlGroupTests {
    private let folder = NSTemporaryDirectory() + "arbutus-groups-" + UUID().uuidString

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
    }

    deinit {
        do { try FileManager.default.removeItem(atPath: folder) } catch { print("left \(folder): \(error)") }
    }

    private func write(_ files: [String: String]) throws {
        for (name, text) in files {
            let path = URL(filePath: "\(folder)/\(name)")
            try FileManager.default.createDirectory(
                at: path.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data((text + "\n").utf8).write(to: path)
        }
    }

    @Test func theSmallestLimitOfAllAncestorsApplies() throws {
        try write([
            "a.slice/memory.max": "900000000", "a.slice/cpu.max": "50000 100000",
            "a.slice/b.service/memory.max": "max", "a.slice/b.service/memory.high": "2000000000",
            "a.slice/b.service/cpu.max": "max 100000", "other/memory.max": "5",
        ])
        let groups = ControlGroups(
            groups: "0::/a.slice/b.service\n",
            mounts: "31 23 0:27 / \(folder) rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n")
        expectEqual(groups.memory, 900_000_000)
        expectEqual(groups.processors, 0.5)
    }

    @Test func versionOneHasAFolderForEachController() throws {
        try write([
            "memory/memory.limit_in_bytes": "9223372036854771712",
            "memory/user/job/memory.limit_in_bytes": "1073741824", "cpu/cpu.cfs_quota_us": "-1",
            "cpu/cpu.cfs_period_us": "100000", "cpu/user/cpu.cfs_quota_us": "150000",
            "cpu/user/cpu.cfs_period_us": "100000",
        ])
        let groups = ControlGroups(
            groups: "4:memory:/user/job\n2:cpu,cpuacct:/user\n1:name=systemd:/x\n0::/\n",
            mounts: """
                33 32 0:30 / \(folder)/cpu rw,relatime - cgroup cgroup rw,cpu,cpuacct
                36 32 0:33 / \(folder)/memory rw,relatime - cgroup cgroup rw,memory
                42 32 0:39 / \(folder)/unified rw,relatime - cgroup2 cgroup2 rw
                """)
        expectEqual(groups.memory, 1_073_741_824)
        expectEqual(groups.processors, 1.5)
        try write(["memory/memory.stat": "cache 0\nhierarchical_memory_limit 4096\ntotal_cache 0\n"])
        expectEqual(groups.memory, 4096)
    }

    /// A container mounts only its own group, while /proc gives the host's name for it, or no usable name.
    @Test(arguments: ["/docker/c0ffee", "/docker/c0ffee/inner", "/../elsewhere"])
    func aContainerSeesItsOwnGroupAtTheTop(name: String) throws {
        try write(["memory.max": "512000000"])
        let groups = ControlGroups(
            groups: "0::\(name)\n",
            mounts: "31 23 0:27 /docker/c0ffee \(folder) ro - cgroup2 cgroup rw\n")
        expectEqual(groups.memory, 512_000_000)
        expectEqual(groups.processors, nil)
    }

    @Test func aMachineWithoutGroupsHasNoLimits() {
        let groups = ControlGroups(groups: "", mounts: "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n")
        expectTrue(groups.memory == nil && groups.processors == nil)
        expectTrue(MachineSize.cores >= 1 && MachineSize.memory > 0)
    }
}
