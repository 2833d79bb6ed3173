// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// GNU readline as the console uses it. Its variables and variadic functions cannot be used from Swift directly.
// There is one editor per process, and only the thread that reads the keys may call it.

#ifndef PRODHA_LINE_EDITOR_H
#define PRODHA_LINE_EDITOR_H

#include <stdbool.h>
#include <stddef.h>

typedef struct {
    /// Receives an entered line, or NULL at the end of input. The line is freed afterwards.
    void (*line)(const char *line, bool was_pasted);
    /// Returns the completions of the word that ends at `end`, one per line and malloced, or NULL. Sets *is_file to
    /// request file name completion.
    char *(*complete)(const char *line, int start, int end, bool *is_file);
    /// Returns the malloced help text for `?`, or NULL to insert the character.
    char *(*help)(const char *line, int point);
} le_handlers;

/// Reads inputrc and binds the keys. Call this first.
void le_begin(const char *name, le_handlers handlers, int most_lines);
/// Shows a prompt and starts editing. `is_question` disables completion and help.
void le_prompt(const char *prompt, bool is_question);
/// Restores the terminal's settings.
void le_rest(void);
/// Processes one key. Call this when standard input is readable.
void le_read(void);
/// Replaces the prompt and keeps the typed text. Returns false if readline is using the prompt, as during a search.
bool le_change_prompt(const char *prompt);
/// Prints whole lines above the line that is being edited.
void le_print_above(const char *text);
/// Discards the line that is being edited, and echoes ^C.
void le_drop_line(void);
void le_resize(void);
/// Suspends the process for ^Z, and redraws when it resumes.
void le_suspend(void);
/// Adds a line to the history, and removes earlier copies of it.
void le_remember(const char *line);

/// Installs handlers that write the number of each SIGINT, SIGWINCH, SIGTSTP, SIGTERM, SIGHUP and SIGQUIT as one byte
/// to `descriptor`. `source` is the reading end of that pipe.
void le_watch_signals(int source, int descriptor);

#endif
