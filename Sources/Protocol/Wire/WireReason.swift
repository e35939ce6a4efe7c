import Cluster

// Encodes and decodes the reason why a job waits or failed. It is sent as text, which every version reads,
// and also as a structured cause.

extension ProtoCause {
    /// Returns nil for a reason that has only a text.
    init?(_ reason: JobReason) {
        guard reason.code != .other else { return nil }
        self.init()
        code = reason.code.rawValue
        if let tally = reason.tally {
            (count, total) = (UInt32(clamping: tally.count), UInt32(clamping: tally.total))
        }
        nodes = reason.nodes.map(\.short)
        file = reason.file ?? ""
    }
}

extension JobReason {
    /// Decodes a reason. If its code is unknown, only the text is kept.
    init(_ text: String, _ cause: ProtoCause, _ name: String) throws(WireError) {
        try Field.checkCount(cause.nodes.count, most: Self.maxNodes, name + ".nodes")
        let file = try Field.text(cause.file, most: Self.maxFileBytes, name + ".file")
        guard let code = Code(rawValue: cause.code), code != .other else {
            self.init(text)
            return
        }
        self.init(
            text, code: code, tally: cause.total > 0 ? Tally(Int(cause.count), of: Int(cause.total)) : nil,
            nodes: cause.nodes.map(NodeID.init(short:)), file: file.isEmpty ? nil : file)
    }
}
