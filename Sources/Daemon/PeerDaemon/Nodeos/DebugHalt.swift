// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

import Glibc

/// Stops this process once at a certain step, for tests that then kill or continue it. With `PRODHA_HALT_AT=STEP:FILE`
/// it stops at that step as soon as the file exists, and removes the file first.
struct DebugHalt {
    enum Step: String {
        case signed, held, proposed, committed, released
    }

    private let step: Step
    private let file: String

    init?(_ text: String?) {
        guard let text, let colon = text.firstIndex(of: ":"), let step = Step(rawValue: String(text[..<colon])) else {
            return nil
        }
        self.step = step
        file = String(text[text.index(after: colon)...])
    }

    func at(_ step: Step) {
        if step == self.step, unlink(file) == 0 { raise(SIGSTOP) }
    }
}
