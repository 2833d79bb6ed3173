// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
import CLineEditor
import CommandKit
import Glibc
import Vocabulary

/// GNU readline, for one session per process. Only the thread that reads the keys may use it.
final class LineEditor {
    enum Entered: Equatable {
        case line(String, wasPasted: Bool)
        /// ^D on an empty line.
        case end
    }

    /// readline calls C functions, which cannot capture an editor.
    nonisolated(unsafe) private static var current: LineEditor?

    private let complete: (String) -> Completer.Offer
    private let help: (String) -> String?
    private var entered: Entered?
    /// Whether a prompt is shown and keys are read.
    private(set) var isEditing = false

    /// - Parameters:
    ///   - complete: returns the completions for the line up to the cursor.
    ///   - help: returns the text for `?`, or nil to insert the character.
    init(
        lines: [String], complete: @escaping (String) -> Completer.Offer, help: @escaping (String) -> String?
    ) {
        self.complete = complete
        self.help = help
        Self.current = self
        le_begin("prodha", Self.handlers, Int32(LineHistory.maxLines))
        for line in lines { le_remember(line) }
    }

    func prompt(_ text: String, isQuestion: Bool = false) {
        isEditing = true
        le_prompt(text, isQuestion)
    }

    func restoreTerminal() {
        isEditing = false
        le_rest()
    }

    /// Reads a key. Returns a line when the key has entered one.
    func read() -> Entered? {
        entered = nil
        le_read()
        if entered != nil { isEditing = false }
        return entered
    }

    /// Returns false if readline is using the prompt, as during a search.
    func change(prompt: String) -> Bool { le_change_prompt(prompt) }

    func printAbove(_ text: String) { le_print_above(TerminalText.rendered(text)) }

    /// Drops what is being typed.
    func drop() {
        isEditing = false
        le_drop_line()
    }

    func resize() { le_resize() }

    /// Suspends the process for ^Z, and redraws when it resumes.
    func suspend() { le_suspend() }

    func remember(_ line: String) { le_remember(line) }

    // MARK: - readline callbacks

    private static let handlers = le_handlers(
        line: { text, wasPasted in
            LineEditor.current?.entered =
                text.map { .line(String(cString: $0), wasPasted: wasPasted) } ?? .end
        },
        complete: { line, start, end, isFile in
            guard let line, let editor = LineEditor.current else { return nil }
            let bytes = UnsafeRawBufferPointer(start: line, count: Int(end))
            let offer = editor.complete(String(decoding: bytes, as: UTF8.self))
            isFile?.pointee = offer.takesFile && offer.candidates.isEmpty
            let words = offer.candidates.map(\.word).filter(\.isPrintable)
            return words.isEmpty ? nil : strdup(words.joined(separator: "\n"))
        },
        help: { line, point in
            guard let line, let editor = LineEditor.current else { return nil }
            let bytes = UnsafeRawBufferPointer(start: line, count: Int(point))
            return editor.help(String(decoding: bytes, as: UTF8.self)).map { strdup(TerminalText.rendered($0)) } ?? nil
        })
}
