import Cluster

extension Address {
    /// Returns the address with the bound port, or nil for a wildcard address, in which case peers have to
    /// report the address that they see.
    func specific(port: Int) -> Address? {
        guard let colon = text.lastIndex(of: ":") else { return nil }
        let host = text[..<colon]
        return ["0.0.0.0", "[::]", "::", "*", ""].contains(host) ? nil : Address("\(host):\(port)")
    }

    func with(port: Int) -> Address {
        guard let colon = text.lastIndex(of: ":") else { return self }
        return Address("\(text[..<colon]):\(port)")
    }
}
