// Copyright (C) 2026 the prodha authors. GPL-3.0-or-later; see LICENSE.
// Preloaded into prodha and nodeos, it makes their clocks and timers run SPEED times as fast from ORIGIN on, in ns of CLOCK_MONOTONIC.
// Other waits, which are for a duration, keep their real length.
// Under libfaketime 0.9.10 nodeos makes no block, and each reading of a clock costs two system calls.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdint.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>

#define SECOND 1000000000LL
// The C library's function of that name.
#define REAL(name) ({ static typeof(name) *found; found ? found : (found = dlsym(RTLD_NEXT, #name)); })

static int64_t nanoseconds(struct timespec time) {
    return time.tv_sec >= INT64_MAX / SECOND ? INT64_MAX : time.tv_sec * SECOND + time.tv_nsec;
}

// At least 1 ns, because 0 would disarm a timer.
static struct timespec timespec_of(int64_t time) {
    return time < 1 ? (struct timespec){0, 1} : (struct timespec){time / SECOND, time % SECOND};
}

static int64_t real_time(clockid_t clock) {
    struct timespec now;
    REAL(clock_gettime)(clock, &now);
    return nanoseconds(now);
}

static int64_t gain(void) { return (real_time(CLOCK_MONOTONIC) - ORIGIN) * (SPEED - 1); }

static struct timespec real_duration(struct timespec duration) {
    return nanoseconds(duration) ? timespec_of(nanoseconds(duration) / SPEED + 1) : duration;
}

// The call does not name its clock, but only the time of day is beyond 30 years.
static struct timespec real_deadline(struct timespec deadline) {
    int64_t now = real_time(deadline.tv_sec > 1000000000 ? CLOCK_REALTIME : CLOCK_MONOTONIC);
    return nanoseconds(deadline) ? timespec_of(now + (nanoseconds(deadline) - now - gain()) / SPEED + 1) : deadline;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = REAL(clock_gettime)(clock, now);
    int counts_cpu = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
    if (result == 0 && !counts_cpu) *now = timespec_of(nanoseconds(*now) + gain());
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    struct timespec exact = timespec_of(real_time(CLOCK_REALTIME) + gain());
    TIMESPEC_TO_TIMEVAL(now, &exact);
    return 0;
}

time_t time(time_t *copy) {
    time_t now = (real_time(CLOCK_REALTIME) + gain()) / SECOND;
    return copy ? *copy = now : now;
}

int timerfd_settime(int timer, int flags, const struct itimerspec *new, struct itimerspec *old) {
    struct itimerspec real = {real_duration(new->it_interval), (flags & TFD_TIMER_ABSTIME ? real_deadline : real_duration)(new->it_value)};
    return REAL(timerfd_settime)(timer, flags, &real, old);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec real = real_deadline(*deadline);
    return REAL(pthread_cond_timedwait)(condition, mutex, &real);
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec real = real_deadline(*deadline);
    return REAL(sem_timedwait)(semaphore, &real);
}
