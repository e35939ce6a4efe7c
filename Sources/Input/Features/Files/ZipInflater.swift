import CISAL

/// Unpacks the bytes of a zip file's entry (RFC 1951) with ISA-L.
enum ZipInflater {
    /// Bytes unpacked at a time.
    private static let pieceBytes = 1 << 18

    /// - Throws: `FeatureError` for damaged bytes, and when there are more than `limit`.
    static func unpack(_ packed: [UInt8], limit: Int) throws -> [UInt8] {
        let size = MemoryLayout<inflate_state>.size
        let memory = UnsafeMutableRawPointer.allocate(byteCount: size, alignment: 64)
        memory.initializeMemory(as: UInt8.self, repeating: 0, count: size)
        defer { memory.deallocate() }
        let state = memory.bindMemory(to: inflate_state.self, capacity: 1)
        isal_inflate_init(state)
        state.pointee.crc_flag = UInt32(ISAL_DEFLATE)
        var result: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: pieceBytes)
        try packed.withUnsafeBufferPointer { input in
            state.pointee.next_in = UnsafeMutablePointer(mutating: input.baseAddress)
            state.pointee.avail_in = UInt32(input.count)
            while state.pointee.block_state != ISAL_BLOCK_FINISH {
                let (status, count) = piece.withUnsafeMutableBufferPointer { output in
                    state.pointee.next_out = output.baseAddress
                    state.pointee.avail_out = UInt32(output.count)
                    let status = isal_inflate(state)
                    return (status, output.count - Int(state.pointee.avail_out))
                }
                // A truncated stream stops producing output before it finishes.
                guard status == ISAL_DECOMP_OK, count > 0 || state.pointee.block_state == ISAL_BLOCK_FINISH
                else {
                    throw FeatureError("the archive is damaged")
                }
                guard result.count + count <= limit else {
                    throw FeatureError("it unpacks to more than \(limit >> 20) MiB; split the file")
                }
                result += piece.prefix(count)
            }
        }
        return result
    }
}
