// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
// Preloaded into every program of a machine, it makes nodeos slow to start, and with SLOWS_WRITES to write a snapshot and to stop.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static void hold_nodeos(time_t seconds) {
    struct timespec rest = {.tv_sec = seconds};
    while (strcmp(program_invocation_short_name, "nodeos") == 0 && nanosleep(&rest, &rest) != 0) {
    }
}

// nodeos flushes its state once when it has taken the lock, and twice before it releases that.
int msync(void *address, size_t size, int flags) {
    static int calls;
    hold_nodeos(calls++ == 0 ? START_SECONDS : SLOWS_WRITES ? 2 : 0);
    return syscall(SYS_msync, address, size, flags);
}

int rename(const char *from, const char *to) {
    if (SLOWS_WRITES && strstr(from, ".incomplete-snapshot-")) hold_nodeos(8);
    return renameat(AT_FDCWD, from, AT_FDCWD, to);
}
