import Cluster

// Simulates disks that fail while their node stays alive, and how the runtime notices that (Replicas.md,
// Disks).

extension Machine {
    func canWrite(_ folder: DiskFolder) -> Bool { !disk.isFull && diskFaults[folder] == nil }

    func canRead(_ folder: DiskFolder) -> Bool { [nil, .readOnly].contains(diskFaults[folder]) }

    /// Returns whether the outputs are on the disk and can be read.
    func canServe(_ outputs: Digest) -> Bool { canRead(.mosaics) && work.hasOutputs(outputs) }

    /// Stores outputs that the running process has written.
    func keep(_ outputs: Digest, of id: JobID) {
        work.keep(outputs, of: id)
        executor.unknownOutputs.remove(id)
    }

    /// Whether the node has yet to notice a fault of a disk, or its end.
    var hasUnnoticedDiskChange: Bool { diskFaults != noticedDiskFaults }
}

extension World {
    /// The longest time between two probes of a folder, and the time after which a probe counts as hung.
    private static let probeInterval = Span.seconds(5)
    private static let hangTimeout = Span.seconds(20)

    /// Begins a fault of a folder, or ends it if `fault` is nil.
    func setDiskFault(_ fault: DiskFault?, in folder: DiskFolder, of machine: Machine) {
        if fault == .missing, folder != .mosaics {
            if folder == .cache { deleteCache(of: machine) }
            return
        }
        guard machine.diskFaults[folder] != fault else { return }
        machine.diskFaults[folder] = fault
        checks.observed.lastDiskLoss = time
        checks.observed.lastDisturbance = time
        if folder == .journal { machine.disk.isFaulty = fault != nil }
        if fault != .hung {
            for write in machine.executor.blockedWrites.removeValue(forKey: folder) ?? [] {
                scheduleWork(machine, after: VirtualDisk.writeSpan) { _, _ in write() }
            }
        }
        noticeDiskFault(in: folder, of: machine)
    }

    /// Lets the node notice the present state of a folder with its next probe.
    func noticeDiskFault(in folder: DiskFolder, of machine: Machine) {
        let fault = machine.diskFaults[folder]
        let delay =
            generator.span(from: .zero, to: Self.probeInterval) + (fault == .hung ? Self.hangTimeout : .zero)
        scheduleWork(machine, after: delay) { world, machine in
            guard machine.diskFaults[folder] == fault, machine.noticedDiskFaults[folder] != fault else {
                return
            }
            machine.noticedDiskFaults[folder] = fault
            world.checks.observed.lastDisturbance = world.time
            guard !world.checks.options.jobs.isEmpty else { return }
            world.deliver(machine, .job(.engineChanged(world.engine(of: machine.index))))
        }
    }

    /// Ends a write to a folder now, or when the folder no longer hangs. `done` learns whether it succeeded.
    func write(to folder: DiskFolder, on machine: Machine, _ done: @escaping (World, Bool) -> Void) {
        guard machine.diskFaults[folder] == .hung else { return done(self, machine.canWrite(folder)) }
        machine.executor.blockedWrites[folder, default: []].append { [unowned self, unowned machine] in
            write(to: folder, on: machine, done)
        }
    }

    private func deleteCache(of machine: Machine) {
        machine.work.blobs = [:]
        machine.executor.hasLostCache = true
        machine.work.corrupt = []
        machine.work.knownCorrupt = [:]
        guard machine.isRunning, !checks.options.jobs.isEmpty else { return }
        deliver(machine, .job(.cacheLost))
    }

    /// Deletes a surplus replica. If the folder cannot be written, the files stay until the next start.
    func removeOutputs(_ outputs: Digest, of id: JobID, _ machine: Machine) {
        scheduleWork(machine, after: VirtualDisk.writeSpan) { world, machine in
            world.write(to: .mosaics, on: machine) { world, _ in
                if machine.diskFaults[.mosaics] == nil {
                    machine.work.remove(outputs, of: id)
                } else {
                    machine.executor.unknownOutputs.insert(id)
                }
                world.deliver(machine, .job(.outputsRemoved(id)))
            }
        }
    }
}
