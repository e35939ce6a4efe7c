import Plans
import Tables

/// Holds the cells that all rows of a field share: its name, and the attributes at the end of the line.
struct FieldLabels {
    private var bytes: [UInt8] = []
    /// Where each field's name and its attributes begin in `bytes`, followed by the end.
    private var offsets = [0]

    init(_ fields: FieldOutlines) {
        for (field, name) in fields.names.enumerated() {
            bytes += TableCell.text(name)
            offsets.append(bytes.count)
            bytes += TableCell.values(of: fields.kept, in: field)
            bytes.append(UInt8(ascii: "\n"))
            offsets.append(bytes.count)
        }
    }

    func addRow(of field: Int, _ dates: [UInt8], _ cells: UnsafeRawBufferPointer, to text: inout [UInt8]) {
        let (name, attributes, end) = (offsets[2 * field], offsets[2 * field + 1], offsets[2 * field + 2])
        bytes.withUnsafeBufferPointer { bytes in
            text += UnsafeBufferPointer(rebasing: bytes[name..<attributes])
            dates.withUnsafeBufferPointer { text += $0 }
            text += cells.assumingMemoryBound(to: UInt8.self)
            text += UnsafeBufferPointer(rebasing: bytes[attributes..<end])
        }
    }
}
