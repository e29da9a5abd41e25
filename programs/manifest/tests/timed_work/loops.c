// Each loop works until another thread, a signal or a process ends it. Prints the rounds.
#include <assert.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

static volatile int plain;
static atomic_int atomic, is_taken = 1;
static atomic_long shared_rounds;

static void *stop(void *flag) { return *(volatile int *)flag = 1, NULL; }
static void *stop_late(void *flag) { return usleep(30000), stop(flag); }
static void *release(void *unused) { return is_taken = 0, unused; }
static void ring(int signal) { plain = 1; }
__attribute__((noinline)) static int is_stopped(void) { return plain; }

static void beside(void *(*action)(void *), volatile void *flag) {
    pthread_t thread;
    pthread_create(&thread, NULL, action, (void *)flag);
}

static void done(unsigned long rounds) {
    assert(rounds > 0);
    printf("%lu ", rounds);
    plain = 0;
}

#define WORK_UNTIL(condition) { unsigned long rounds = 0; while (!(condition)) rounds++; done(rounds); }

int main(void) {
    beside(stop, &atomic);
    while (!atomic_load(&atomic)) atomic_fetch_add(&shared_rounds, 1);
    done(shared_rounds);

    beside(stop_late, &plain);
    WORK_UNTIL(plain)

    beside(stop_late, &plain);
    WORK_UNTIL(is_stopped())

    volatile int on_stack = 0;
    beside(stop, &on_stack);
    WORK_UNTIL(on_stack)

    beside(release, NULL);
    WORK_UNTIL(!atomic_exchange(&is_taken, 1))

    // A counter must keep the registers and the flags of its loop.
    unsigned long rounds = 0, hash = 1, expected = 1;
    beside(stop_late, &plain);
    for (; !plain; rounds++) hash = hash * 31 + (hash >> 40 & 1 ? rounds : 7);
    for (unsigned long round = 0; round < rounds; round++) expected = expected * 31 + (expected >> 40 & 1 ? round : 7);
    assert(hash == expected);
    done(rounds);

    signal(SIGALRM, ring);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 5000}, NULL);
    WORK_UNTIL(plain)

    volatile int *mapped = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    if (!fork()) stop_late((void *)mapped), _exit(0);
    WORK_UNTIL(*mapped)
    puts("rounds");
}
