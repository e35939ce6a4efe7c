import Requests

extension Table {
    /// Adds a row for each reason why inputs are not used.
    mutating func add(_ unused: [UnusedInputs]) {
        for (index, inputs) in unused.enumerated() {
            add(index == 0 ? "not used" : "", Terminal.printable(inputs.line))
        }
    }
}
