// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.

#include "CLineEditor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <readline/history.h>
#include <readline/readline.h>

static le_handlers handlers;
static bool is_asking;
static bool was_pasted;
static bool is_installed;

// The completions of the current word, separated by newlines.
static char *candidates;
static char *next_candidate;

static char *take_candidate(const char *text, int state) {
    (void)text;
    if (state == 0) next_candidate = candidates;
    if (!next_candidate || !*next_candidate) return NULL;
    char *end = strchr(next_candidate, '\n');
    size_t length = end ? (size_t)(end - next_candidate) : strlen(next_candidate);
    char *word = strndup(next_candidate, length);
    next_candidate += length + (end ? 1 : 0);
    return word;
}

static char **complete(const char *text, int start, int end) {
    rl_attempted_completion_over = 1;
    if (is_asking) return NULL;
    bool is_file = false;
    free(candidates);
    candidates = handlers.complete(rl_line_buffer, start, end, &is_file);
    if (is_file) {
        rl_attempted_completion_over = 0;
        return NULL;
    }
    return candidates ? rl_completion_matches(text, take_candidate) : NULL;
}

void le_print_above(const char *text) {
    rl_clear_visible_line();
    fputs(text, rl_outstream);
    fflush(rl_outstream);
    rl_on_new_line();
    rl_redisplay();
}

static int show_help(int count, int key) {
    if (is_asking) return rl_insert(count, key);
    char *text = handlers.help(rl_line_buffer, rl_point);
    if (!text) return rl_insert(count, key);
    // Leave the typed line on the screen, print the help, and redraw the line below it.
    int point = rl_point;
    rl_point = rl_end;
    rl_redisplay();
    rl_crlf();
    fputs(text, rl_outstream);
    fflush(rl_outstream);
    free(text);
    rl_point = point;
    rl_on_new_line();
    rl_redisplay();
    return 0;
}

static bool is_pasting;

static int take_paste(int count, int key) {
    was_pasted = true;
    is_pasting = true;
    int result = rl_bracketed_paste_begin(count, key);
    is_pasting = false;
    return result;
}

static int signal_source = -1;
// How long to wait for the rest of a paste.
static const int paste_ms = 1000;

// The terminal, opened a second time so that reads never block. If that fails, it is -1 and rl_getc is used.
static int keyboard = -1;
enum { NO_KEY = -2 };
// A byte that le_read has taken for readline, or NO_KEY.
static int next_key = NO_KEY;

// ^C makes the kernel discard pending input, even between poll and read. A blocking read would then delay the handling
// of the signal until the next key.
static int take_key(FILE *stream) {
    if (keyboard < 0) return rl_getc(stream);
    unsigned char byte;
    ssize_t count;
    do count = read(keyboard, &byte, 1);
    while (count < 0 && errno == EINTR);
    if (count == 1) return byte;
    return count < 0 && errno == EAGAIN ? NO_KEY : EOF;
}

// readline's input function. A paste is read until it ends, a signal arrives, or it times out.
static int read_key(FILE *stream) {
    int key = next_key;
    next_key = NO_KEY;
    while (key == NO_KEY) {
        struct pollfd sources[] = {{fileno(stream), POLLIN, 0}, {is_pasting ? signal_source : -1, POLLIN, 0}};
        int ready = poll(sources, 2, is_pasting ? paste_ms : -1);
        if (ready < 0 && errno == EINTR) continue;
        if (ready <= 0 || !sources[0].revents) return EOF;
        key = take_key(stream);
    }
    return key;
}

// Called when the operator presses Enter. Newlines in pasted text do not submit the line.
static void take_line(char *line) {
    bool pasted = was_pasted;
    was_pasted = false;
    // Restore the terminal. Otherwise readline would print the next prompt at once.
    rl_callback_handler_remove();
    is_installed = false;
    handlers.line(line, pasted);
    free(line);
}

static void bind_where_free(Keymap map, const char *keys, rl_command_func_t *usual, rl_command_func_t *function) {
    int type = ISFUNC;
    rl_command_func_t *bound = rl_function_of_keyseq(keys, map, &type);
    // Keep the bindings from the operator's inputrc.
    if (!bound || (type == ISFUNC && bound == usual)) rl_bind_keyseq_in_map(keys, function, map);
}

static int do_nothing(int count, int key) {
    (void)count;
    (void)key;
    return rl_ding();
}

// In callback mode readline 8.2 jumps to a frame that is gone when a key of a sequence has no function and the sequence
// began within another command, such as a search. So each key has one.
static void fill(const char *name) {
    Keymap map = rl_get_keymap_by_name(name);
    for (int key = 0; key < 256; key++) {
        if (map[key].type == ISFUNC && !map[key].function) map[key].function = do_nothing;
    }
}

void le_begin(const char *name, le_handlers given, int most_lines) {
    handlers = given;
    rl_readline_name = strdup(name);
    rl_catch_signals = 0;
    rl_catch_sigwinch = 0;
    rl_change_environment = 0;
    rl_attempted_completion_function = complete;
    rl_completer_quote_characters = "\"'";
    rl_basic_word_break_characters = " \t\n";
    rl_sort_completion_matches = 0;
    // Disable readline's "display all?" question and its pager, which would block the main loop.
    rl_completion_query_items = -1;
    rl_variable_bind("page-completions", "off");
    rl_getc_function = read_key;
    keyboard = open("/proc/self/fd/0", O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC);
    rl_initialize();
    using_history();
    stifle_history(most_lines);
    Keymap maps[] = {rl_get_keymap_by_name("emacs-standard"), rl_get_keymap_by_name("vi-insert")};
    for (size_t place = 0; place < sizeof maps / sizeof *maps; place++) {
        bind_where_free(maps[place], "?", rl_insert, show_help);
        bind_where_free(maps[place], "\033[200~", rl_bracketed_paste_begin, take_paste);
    }
    fill("emacs-meta");
    fill("emacs-ctlx");
    fill("emacs-standard");
    fill("vi-insert");
    fill("vi-command");
    bind_where_free(rl_get_keymap_by_name("vi-command"), "\033[200~", rl_bracketed_paste_begin, take_paste);
}

// readline leaves bracketed paste off if the inputrc says so, or if the machine has no terminfo entry for the terminal, as is
// usual for kitty and Ghostty. A pasted "yes" would then be an answer, so a question turns it on.
static void ask_terminal_to_mark_pastes(bool is_question) {
    static bool is_overridden;
    const char *terminal = getenv("TERM"), *value = rl_variable_value("enable-bracketed-paste");
    bool is_on = value && strcmp(value, "on") == 0;
    bool overrides = is_question && (is_overridden || !is_on) && terminal && *terminal && strcmp(terminal, "dumb") != 0;
    if (overrides != is_overridden) rl_variable_bind("enable-bracketed-paste", overrides ? "on" : "off");
    is_overridden = overrides;
}

void le_prompt(const char *prompt, bool is_question) {
    ask_terminal_to_mark_pastes(is_question);
    is_asking = is_question;
    was_pasted = false;
    is_installed = true;
    rl_callback_handler_install(prompt, take_line);
    if (!is_question || rl_end == 0) return;
    // If ^O submitted the command, readline has prefilled the next history line. It must not become the answer.
    rl_replace_line("", 1);
    rl_redisplay();
}

void le_rest(void) {
    if (is_installed) rl_callback_handler_remove();
    is_installed = false;
}

void le_read(void) {
    if (!is_installed) return;
    // ^C may have discarded the input since the caller polled.
    struct pollfd source = {fileno(rl_instream), POLLIN, 0};
    if (poll(&source, 1, 0) <= 0) return;
    next_key = take_key(rl_instream);
    if (next_key != NO_KEY) rl_callback_read_char();
}

bool le_change_prompt(const char *prompt) {
    const int busy = RL_STATE_ISEARCH | RL_STATE_NSEARCH | RL_STATE_SEARCH | RL_STATE_COMPLETING | RL_STATE_NUMERICARG
        | RL_STATE_METANEXT | RL_STATE_MOREINPUT | RL_STATE_MULTIKEY | RL_STATE_CHARSEARCH | RL_STATE_VIMOTION;
    if (!is_installed || RL_ISSTATE(busy)) return false;
    rl_clear_visible_line();
    rl_set_prompt(prompt);
    rl_on_new_line();
    rl_redisplay();
    return true;
}

void le_drop_line(void) {
    if (!is_installed) return;
    rl_callback_sigcleanup();
    rl_free_line_state();
    rl_point = rl_end;
    rl_redisplay();
    fputs("^C\n", rl_outstream);
    fflush(rl_outstream);
    rl_free_undo_list();
    rl_replace_line("", 1);
    rl_callback_handler_remove();
    is_installed = false;
}

void le_resize(void) {
    if (is_installed) {
        rl_resize_terminal();
    } else {
        rl_reset_screen_size();
    }
}

static void catch_signal(int number, int flags);

void le_suspend(void) {
    if (is_installed) rl_deprep_terminal();
    // Unlike SIGSTOP, SIGTSTP is ignored if there is no shell that could resume the process.
    signal(SIGTSTP, SIG_DFL);
    raise(SIGTSTP);
    catch_signal(SIGTSTP, 0);
    if (!is_installed) return;
    rl_prep_terminal(1);
    rl_resize_terminal();
    rl_forced_update_display();
}

void le_remember(const char *line) {
    for (int place = history_length - 1; place >= 0; place--) {
        HIST_ENTRY *entry = history_get(history_base + place);
        if (entry && strcmp(entry->line, line) == 0) free_history_entry(remove_history(place));
    }
    add_history(line);
}

static volatile int signal_descriptor = -1;

static void note_signal(int number) {
    int kept = errno;
    unsigned char byte = (unsigned char)number;
    ssize_t written = write(signal_descriptor, &byte, 1);
    (void)written;
    errno = kept;
}

static void catch_signal(int number, int flags) {
    struct sigaction action;
    memset(&action, 0, sizeof action);
    action.sa_handler = note_signal;
    action.sa_flags = SA_RESTART | flags;
    sigemptyset(&action.sa_mask);
    sigaction(number, &action, NULL);
}

void le_watch_signals(int source, int descriptor) {
    signal_source = source;
    signal_descriptor = descriptor;
    catch_signal(SIGINT, 0);
    catch_signal(SIGWINCH, 0);
    catch_signal(SIGTSTP, 0);
    // A second such signal kills the process, even if it is blocked on writing to the terminal.
    catch_signal(SIGTERM, SA_RESETHAND);
    catch_signal(SIGHUP, SA_RESETHAND);
    catch_signal(SIGQUIT, SA_RESETHAND);
}
