#include "see.h"
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>

static volatile int got;

static void note(int signal) { got = signal; }

static void *wake(void *unused) { return usleep(3000), note(1), unused; }

static long now(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

// Doubles its work until that takes more than a microsecond. False if it never does.
static int calibrate(clockid_t clock) {
    for (long rounds = 8; rounds < 1 << 22; rounds *= 2) {
        long start = now(clock);
        for (volatile long round = 0; round < rounds; round++) {}
        if (now(clock) - start > 1000) return 1;
    }
    return 0;
}

// True if a millisecond begins before each reading of a loop that has two. MySQL waits for that at its start.
static int ticks_at_both_readings(void) {
    int places = 0;
    for (long first = now(CLOCK_MONOTONIC) / 1000000, last = first, nth = 0; places != 3 && last < first + 2000; nth++) {
        long next = now(CLOCK_MONOTONIC) / 1000000;
        places |= (next != last) << nth % 2, last = next;
    }
    return places == 3;
}

// Returns the signal that ends it, or 0 if the clock goes back.
static int compute(void) {
    for (long last = 0, next; !got; last = next)
        if ((next = now(CLOCK_MONOTONIC)) < last) return 0;
    return __atomic_exchange_n(&got, 0, __ATOMIC_SEQ_CST);
}

int main(int count, char **arguments) {
    for (clockid_t clock = CLOCK_REALTIME; clock <= CLOCK_THREAD_CPUTIME_ID; clock++) SEE(calibrate(clock));
    SEE(ticks_at_both_readings());
    pthread_create(&(pthread_t){0}, 0, wake, 0);
    SEE(compute());

    signal(SIGPROF, note), signal(SIGALRM, note);
    setitimer(ITIMER_PROF, &(struct itimerval){.it_value = {0, 30000}}, 0);
    usleep(60000);
    SEE(got);
    SEE(compute());
    timer_t timer;
    clockid_t clock;
    pthread_getcpuclockid(pthread_self(), &clock), timer_create(clock, 0, &timer);
    long start = now(clock);
    timer_settime(timer, 0, &(struct itimerspec){.it_value = {0, 5000000}}, 0);
    SEE(compute());
    SEE(now(clock) - start >= 5000000);
    SEE(status_of(CHILD(setitimer(ITIMER_VIRTUAL, &(struct itimerval){.it_value = {0, 10000}}, 0); for (;;) {})));
    struct rusage usage;
    getrusage(RUSAGE_CHILDREN, &usage);
    SEE(usage.ru_utime.tv_usec > 0);
    if (count > 1) SEE(now(CLOCK_MONOTONIC)), SEE(now(clock));
}
