import Foundation
import TestSupport
import Testing
import Threads

@testable import NodeDisk

/// Tests the permissions of a node's folders, and the detection of disks that are not mounted.
struct DataFolderTests {
    private func inFolder(_ body: (String) throws -> Void) throws {
        let folder = NSTemporaryDirectory() + "arbutus-folder-" + UUID().uuidString
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        defer { #expect(throws: Never.self) { try FileManager.default.removeItem(atPath: folder) } }
        try body(folder)
    }

    private func mode(_ path: String) throws -> Int? {
        try FileManager.default.attributesOfItem(atPath: path)[.posixPermissions] as? Int
    }

    @Test func anExistingDataFolderIsMadePrivate() throws {
        try inFolder { folder in
            try FileManager.default.createDirectory(
                atPath: folder + "/store", withIntermediateDirectories: true)
            chmod(folder, 0o755)
            let data = try DataFolder(folder, clock: .system)
            defer { data.release() }
            #expect(data.wasOpen)
            try expectEqual(mode(folder), 0o700)
        }
    }

    @Test func aFolderWithUnrelatedFilesKeepsItsPermissions() throws {
        try inFolder { folder in
            try FileManager.default.createDirectory(
                atPath: folder + "/www", withIntermediateDirectories: true)
            chmod(folder, 0o755)
            var warnings: [String] = []
            try DataFolder(folder, clock: .system) { warnings.append($0) }.release()
            try expectEqual(mode(folder), 0o755)
            expectTrue(warnings.count == 1 && warnings[0].contains("it holds www"))
        }
    }

    @Test func publishedFilesInheritTheFoldersReadPermissions() throws {
        try inFolder { folder in
            let file = folder + "/ndvi.tif"
            try Data().write(to: URL(filePath: file))
            for (open, expected) in [(0o700, 0o600), (0o750, 0o640), (0o755, 0o644)] {
                chmod(folder, mode_t(open))
                chmod(file, 0o600)
                ExternalFolder.inheritReadAccess(file, as: folder)
                try expectEqual(mode(file), expected)
            }
        }
    }

    private let mounts = """
        22 1 8:1 / / rw,relatime - ext4 /dev/sda1 rw
        30 22 8:17 / /srv/big\\040disk rw,relatime - ext4 /dev/sdb1 rw
        """
    private let fstab = """
        # <file system> <mount point> <type> <options> <dump> <pass>
        UUID=1 / ext4 errors=remount-ro 0 1
        nas:/team /mnt/team nfs defaults,_netdev 0 0
        UUID=2 /srv/big\\040disk ext4 defaults 0 2
        UUID=3 /media/stick ext4 noauto 0 0
        UUID=4 none swap sw 0 0
        """

    @Test func aShareThatIsNotMountedIsNoticed() {
        let table = MountTable(mounts: mounts, fstab: fstab)
        expectEqual(table.missing(above: "/mnt/team/mosaics"), "/mnt/team")
        expectEqual(table.missing(above: "/mnt/team"), "/mnt/team")
        for path in ["/mnt/teams", "/srv/big disk/a", "/media/stick/a", "/var/lib/arbutus"] {
            expectEqual(table.missing(above: path), nil, "\(path)")
        }
        expectEqual(table.disk(of: "/srv/big disk/a"), "/srv/big disk")
        expectEqual(table.disk(of: "/mnt/team/a"), "/")
        expectEqual(
            ExternalFolder("/mnt/team/m") { table }.unavailableReason(mark: nil)?.contains("mount /mnt/team"),
            true)
    }

    @Test func aMissingOutputFolderIsReported() throws {
        try inFolder { folder in
            let named = ExternalFolder(folder) { MountTable(mounts: "", fstab: "") }
            expectEqual(named.unavailableReason(mark: nil), nil)
            expectEqual(
                named.unavailableReason(mark: "manifests")?.contains("mkdir -p \(named.path)/manifests"),
                true)
            try FileManager.default.createDirectory(
                atPath: folder + "/manifests", withIntermediateDirectories: true)
            expectEqual(named.unavailableReason(mark: "manifests"), nil)
        }
    }
}
