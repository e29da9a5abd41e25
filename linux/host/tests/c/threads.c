#include "see.h"
#include <fenv.h>
#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_barrier_t barrier;
static long total;
static __thread long own;

// Each thread has its own storage and its own floating-point state.
static void *count(void *number) {
    int rounding = (long)number % 2 ? FE_UPWARD : FE_DOWNWARD;
    fesetround(rounding);
    pthread_barrier_wait(&barrier);
    for (int round = 0; round < 50; round++) {
        pthread_mutex_lock(&lock);
        long seen = total;
        sched_yield();
        total = seen + 1;
        own += (long)number;
        pthread_mutex_unlock(&lock);
    }
    volatile double three = 3;
    return (void *)(own + 1000 * (fegetround() == rounding) + 10000 * (1 / three > 0.3333333333333333));
}

static void *sleep_for_ever(void *unused) {
    for (;;) pause();
}

static void *outlive(void *first) {
    pthread_join(*(pthread_t *)first, 0);
    SEE(getpid() != gettid());
    exit(0);
}

int main(void) {
    static pthread_t threads[4], first;
    void *result;
    pthread_barrier_init(&barrier, 0, 4);
    for (long number = 0; number < 4; number++) pthread_create(&threads[number], 0, count, (void *)number);
    for (int number = 0; number < 4; number++) pthread_join(threads[number], &result), SEE(result);
    SEE(total);

    pthread_create(threads, 0, sleep_for_ever, 0);
    usleep(1000);
    pthread_cancel(threads[0]);
    pthread_join(threads[0], &result);
    SEE(result == PTHREAD_CANCELED);

    first = pthread_self();
    pthread_create(threads, 0, outlive, &first);
    pthread_exit(0);
}
