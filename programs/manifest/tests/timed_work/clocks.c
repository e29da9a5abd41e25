// Fails with the line of the first wrong reading.
#include <assert.h>
#include <pthread.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static long latest;

static long nanos(clockid_t clock) {
    struct timespec time;
    clock_gettime(clock, &time);
    return time.tv_sec * 1000000000 + time.tv_nsec;
}

static long micros(void) {
    struct timeval time;
    gettimeofday(&time, 0);
    return time.tv_sec * 1000000 + time.tv_usec;
}

static void *follow(void *unused) {
    for (int round = 0; round < 700; round++) {
        long now = nanos(CLOCK_MONOTONIC);
        assert(now > latest);
        latest = now;
        if (round % 7 == 0) sched_yield();
    }
    return unused;
}

int main(void) {
    clockid_t clocks[] = {CLOCK_MONOTONIC, CLOCK_REALTIME, CLOCK_PROCESS_CPUTIME_ID, CLOCK_THREAD_CPUTIME_ID};
    for (int round = 0; round < 400; round++) {
        long first = nanos(clocks[round % 4]);
        if (round % 3) getppid();
        assert(nanos(clocks[round % 4]) > first);
        first = micros();
        assert(micros() > first);
    }

    pthread_t thread;
    pthread_create(&thread, 0, follow, 0);
    follow(0);
    pthread_join(thread, 0);
    int status;
    if (!fork()) follow(0), _exit(0);
    wait(&status);
    assert(status == 0);
    follow(0);

    long began = nanos(CLOCK_MONOTONIC);
    usleep(5000);
    long slept = nanos(CLOCK_MONOTONIC) - began;
    assert(slept >= 5000000 && slept < 5100000);

    long rounds = 0, deadline = nanos(CLOCK_MONOTONIC) + 500000000;
    while (nanos(CLOCK_MONOTONIC) < deadline) getppid(), rounds++;
    assert(rounds < 70000 && nanos(CLOCK_MONOTONIC) < deadline + 2000000);
}
