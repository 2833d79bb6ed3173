// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

// Combines values from several places into one syntax tree, which is then read as a single file is.

extension DocumentNode {
    /// The value at a path of keys. A key without a value counts as not given, as it does when the file is read.
    subscript(path: some Sequence<String>) -> DocumentNode? {
        var node: DocumentNode = self
        for key in path {
            guard case .object(let members) = node.value, let member = members.first(where: { $0.key == key }),
                member.value.value != .null
            else { return nil }
            node = member.value
        }
        return node
    }

    /// Returns a copy with `new` at a path of keys, and creates the objects that are missing on the way. A value of
    /// another type on the way stays, so that it gets its error.
    /// - Parameter replacing: whether `new` takes the place of a value that is there.
    func setting(_ path: [String], to new: DocumentNode, replacing: Bool) -> DocumentNode {
        guard let key = path.first else { return replacing || value == .null ? new : self }
        guard case .object(var members) = value == .null ? .object([]) : value else { return self }
        let index: Int = members.firstIndex { $0.key == key } ?? members.count
        if index == members.count {
            members.append(
                Member(key: key, keyPosition: position, value: DocumentNode(value: .null, position: position)))
        }
        members[index].value = members[index].value.setting(Array(path.dropFirst()), to: new, replacing: replacing)
        return DocumentNode(value: .object(members), position: position)
    }
}
