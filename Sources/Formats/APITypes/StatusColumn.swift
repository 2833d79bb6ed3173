// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// A value that `prodha status` shows for each peer: a field of its TSV, and with a title a column of its table, too.
public struct StatusColumn<Row>: Sendable {
    /// Returns nil if the value is unknown.
    public typealias Value = @Sendable (Row) -> (any CustomStringConvertible)?

    public let name: String
    public let title: String?
    public let isNumber: Bool
    /// A narrow terminal drops columns in this order; one with nil always stays.
    public let dropOrder: Int?
    public let value: Value
    /// What the table shows; by default, the value.
    public let cell: Value

    public init(
        _ name: String, title: String? = nil, isNumber: Bool = false, dropOrder: Int? = nil, cell: Value? = nil,
        value: @escaping Value
    ) {
        self.name = name
        self.title = title
        self.isNumber = isNumber
        self.dropOrder = dropOrder
        self.value = value
        self.cell = cell ?? value
    }

    /// The same column for rows that may contain a `Row`.
    public func within<Outer>(_ row: @escaping @Sendable (Outer) -> Row?) -> StatusColumn<Outer> {
        .init(
            name, title: title, isNumber: isNumber, dropOrder: dropOrder, cell: { row($0).flatMap(cell) },
            value: { row($0).flatMap(value) })
    }
}
