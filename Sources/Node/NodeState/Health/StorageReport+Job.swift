package import API
package import Cluster

extension StorageReport {
    /// Looks up the parts of a job in the job table. Returns nil for a job without outputs.
    package init?(_ job: JobHeader, _ table: JobTable, _ view: PeerView) {
        guard job.files?.outputs != nil else { return nil }
        let parts = table.results(of: job, in: view).sorted {
            $0.origin?.number ?? 0 < $1.origin?.number ?? 0
        }
        let served = parts.map { view.readableReplicas(among: $0.outputReplicas) }
        let offline = zip(parts, served).filter(\.1.isEmpty).map(\.0)
        // The header of a sheet may be on the very nodes that are away.
        let knownSheets = Set(table.children(.sheet, of: job.id).map(\.origin?.number)).count
        let unknown = job.isComplete ? max(0, (job.termState.sheets?.count ?? 0) - knownSheets) : 0
        self.init(
            nodes: Set(served.joined()).sorted().map { "\($0)" }, parts: parts.count + unknown,
            partsOffline: offline.count + unknown,
            offline: offline.prefix(Self.maxListed).map { part in
                OfflinePart(
                    name: Self.name(of: part, in: job, isOnlyPart: parts.count + unknown == 1),
                    nodes: part.outputReplicas.map { "\($0)" })
            })
    }

    private static func name(of part: JobHeader, in job: JobHeader, isOnlyPart: Bool) -> String {
        guard part.id != job.id, let origin = part.origin else {
            return isOnlyPart ? "all files" : job.termState.sheets == nil ? "the metadata" : "the overview"
        }
        switch origin.kind {
        case .partition, .stage: return "\(origin.kind) \(origin.number)"
        case .sheet:
            return part.sheetPosition.map { "sheet \($0.column)-\($0.row)" } ?? "sheet \(origin.number)"
        }
    }
}

extension JobHeader {
    /// The column and the row with which the title of a sheet's job ends.
    package var sheetPosition: (column: Int, row: Int)? {
        let numbers = title.split { $0 == " " || $0 == "," }.suffix(2).compactMap { Int($0) }
        return numbers.count == 2 ? (numbers[0], numbers[1]) : nil
    }
}
