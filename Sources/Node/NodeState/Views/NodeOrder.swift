import Foundation

/// A sort key that lists nodes in natural order of name (`vm2` before `vm10`), with unnamed nodes last.
public struct NodeOrder: Comparable, Sendable {
    private let name: String?
    private let id: String

    public init(name: String?, id: String) {
        self.name = name
        self.id = id
    }

    public static func < (a: NodeOrder, b: NodeOrder) -> Bool {
        guard let one = a.name, let other = b.name else {
            return a.name == nil && b.name == nil ? a.id < b.id : a.name != nil
        }
        let order = one.compare(other, options: [.numeric, .caseInsensitive])
        return order == .orderedSame ? a.id < b.id : order == .orderedAscending
    }
}
