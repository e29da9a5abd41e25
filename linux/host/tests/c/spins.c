// With an argument, it also prints the times at which its loops end.
#include "see.h"
#include <pthread.h>
#include <signal.h>
#include <sys/time.h>
#include <time.h>

#ifdef __x86_64__
#define PAUSE "pause"
#define COUNT "1: incl %0; cmpl $40000000, %0; jb 1b" : "+m"(counter)
#else
#define PAUSE "isb"
#define COUNT "1: ldr w0, %0; add w0, w0, 1; str w0, %0; lsr w0, w0, 25; cbz w0, 1b" : "+Q"(counter) : : "x0"
#endif

static volatile int *flags;
static int shows_times;

static long micros(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * 1000000 + time.tv_nsec / 1000;
}

static void done(const char *name) { printf("%s %ld\n", name, shows_times ? micros() : 0), fflush(stdout); }
static void *release(void *index) { return usleep(20000), flags[(long)index] = 1, (void *)0; }
static void ring(int signal) { flags[3] = 1; }

int main(int count, char **arguments) {
    pthread_t thread;
    flags = map(4096, MAP_SHARED);
    shows_times = count > 1;

    pthread_create(&thread, 0, release, (void *)0);
    while (!flags[0]) {}
    done("thread");

    if (!fork()) release((void *)1), _exit(0);
    while (!flags[1]) for (volatile int round = 0; round < 5; round++) asm volatile(PAUSE);
    done("process");

    pthread_create(&thread, 0, release, (void *)2);
    while (!flags[2]) sched_yield();
    done("yield");

    // The simulator learns to expect this loop, and meets it or the work before it.
    for (int round = 0; round < 12; round++) {
        flags[4] = 0;
        pthread_create(&thread, 0, release, (void *)4);
        for (volatile int work = 0; work < round % 3 * 200000; work++) {}
        while (!flags[4]) {}
        done("again");
    }

    signal(SIGALRM, ring);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 5000}, 0);
    while (!flags[3]) {}
    done("signal");

    // The registers repeat, but the counter in memory does not: this is work.
    static int counter;
    asm volatile(COUNT);
    done("counter");
}
