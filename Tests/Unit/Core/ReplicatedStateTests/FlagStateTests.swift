// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import ReplicatedState
import Testing
import Vocabulary

@Suite struct FlagStateTests {
    private let edits: [(FlagState, FlagState.Encoded)] = [
        (.edited(isActive: true, epoch: 1), (true, 1)), (.edited(isActive: false, epoch: 9), (false, 9)),
        (.pending(isActive: true), (true, .max)), (.pending(isActive: false), (false, .max)),
    ]

    @Test func reportsKeepTheirReleasedForm() {
        let others: [(FlagState, FlagState.Encoded)] = [
            (.doubtful(mayBeEdited: true), (false, .max - 1)), (.doubtful(mayBeEdited: false), (false, 0)),
            (.leftover, (true, 0)),
        ]
        for (state, form) in edits + others { #expect(state.reported == form && FlagState(reported: form) == state) }
    }

    @Test func theStoreKeepsItsReleasedForm() {
        for (state, form) in edits + [(.leftover, (false, 0))] {
            #expect(state.stored == form && FlagState(stored: form) == state)
        }
    }

    @Test func automaticChangesKeepTheirReleasedForm() {
        let forms: [(AutomaticChange, String, String)] = [
            (.editedFiles, "configuration files", "files-7"), (.preferredSite, "prodha", "home-7"),
        ]
        for (change, who, operation) in forms {
            let act = OperatorAct(operation: operation, who: who, from: "", reason: "", at: 0)
            #expect(OperatorAct(change, number: 7, from: "", reason: "", at: 0) == act && act.automaticChange == change)
            #expect(OperatorAct(operation: "7", who: who, from: "", reason: "", at: 0).automaticChange == nil)
            #expect(OperatorAct(operation: operation, who: "ann", from: "", reason: "", at: 0).automaticChange == nil)
        }
    }
}
