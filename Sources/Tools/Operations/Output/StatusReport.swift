// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Checks
import CommandKit

extension Report<ClusterView> {
    /// - Parameter height: the rows that the table should fit.
    public func text(_ view: ClusterView, height: Int? = nil) -> String {
        format.text(table: table(view, height: height), document: view.document, tsv: view.tsv)
    }

    /// One round of `status --watch`.
    public func streamedText(_ view: ClusterView) -> String {
        format.streamed(table: table(view) + "\n", document: view.document, tsv: view.tsv + "\n")
    }

    private func table(_ view: ClusterView, height: Int? = nil) -> String {
        StatusScreen(width: width, height: height, style: style).lines(view).printedLines
    }
}

extension Style {
    func verdict(_ verdict: ClusterView.Verdict, _ text: String) -> String {
        switch verdict {
        case .well: painted(text, "1;32")
        case .degraded: painted(text, "1;33")
        case .unreachable: painted(text, "1;31")
        }
    }
}
