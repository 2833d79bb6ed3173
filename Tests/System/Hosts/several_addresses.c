// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
//
// For LD_PRELOAD: gives `localhost` the addresses in LOCALHOST_ADDRESSES, in that order, whatever /etc/hosts says.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **result) {
    __typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
    if (name == NULL || strcmp(name, "localhost") != 0) return real(name, service, hints, result);
    char *rest = strdupa(getenv("LOCALHOST_ADDRESSES"));
    struct addrinfo **end = result;
    *end = NULL;
    while (rest != NULL) {
        if (real(strsep(&rest, " "), service, hints, end) != 0) *end = NULL;
        while (*end != NULL) end = &(*end)->ai_next;
    }
    return *result == NULL ? EAI_NONAME : 0;
}
