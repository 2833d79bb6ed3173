// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

/// How a command prints its result.
public enum OutputFormat: String, CaseIterable, Sendable {
    case table, json, yaml, tsv

    public func text(
        table: @autoclosure () -> String, document: @autoclosure () -> Tree, tsv: @autoclosure () -> String
    ) -> String {
        switch self {
        case .table: table()
        case .json: document().json() + "\n"
        case .yaml: document().yaml()
        case .tsv: tsv()
        }
    }

    /// Formats one result of a stream that may never end. JSON has one document per line.
    package func streamed(
        table: @autoclosure () -> String, document: @autoclosure () -> Tree, tsv: @autoclosure () -> String
    )
        -> String
    {
        switch self {
        case .table: table()
        case .json: document().json(.oneLine) + "\n"
        case .yaml: "---\n" + document().yaml()
        case .tsv: tsv()
        }
    }
}

/// Formats a command's result. Each kind of result adds a `text` method in an extension.
public struct Report<Subject>: Sendable {
    public var format: OutputFormat
    public var style: Style
    public var width: Int

    public init(format: OutputFormat, style: Style = .plain, width: Int) {
        self.format = format
        self.style = style
        self.width = width
    }

    package func warningLines(_ text: String) -> [String] {
        wrapped("! " + text, width: width, indent: 2).map(style.yellow)
    }
}
