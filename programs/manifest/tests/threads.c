// Tests of threads, with the flaw that the argument names. Each fails with status 1.
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static atomic_int tickets, owners;
static sem_t answer;

static void *take_ticket(void *unused) {
    int last = atomic_load(&tickets);
    atomic_store(&tickets, last + 1);
    return unused;
}

static void *claim(void *unused) {
    if (access("owner", F_OK) == 0) return unused;
    close(creat("owner", 0600));
    owners++;
    return unused;
}

static void *answer_after_calls(void *unused) {
    for (int call = 0; call < 20; call++) getppid();
    sem_post(&answer);
    return unused;
}

static void run_threads(int count, void *(*work)(void *)) {
    pthread_t threads[8];
    for (int nth = 0; nth < count; nth++) pthread_create(&threads[nth], 0, work, 0);
    for (int nth = 0; nth < count; nth++) pthread_join(threads[nth], 0);
}

static int answers_within(long milliseconds) {
    struct timespec deadline;
    pthread_t thread;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_nsec += milliseconds * 1000000;
    deadline.tv_sec += deadline.tv_nsec / 1000000000;
    deadline.tv_nsec %= 1000000000;
    sem_init(&answer, 0, 0);
    pthread_create(&thread, 0, answer_after_calls, 0);
    return sem_timedwait(&answer, &deadline) == 0;
}

int main(int _, char **arguments) {
    if (!strcmp(arguments[1], "tickets")) return run_threads(2, take_ticket), tickets != 2;
    if (!strcmp(arguments[1], "crowd")) return run_threads(8, take_ticket), tickets == 1;
    if (!strcmp(arguments[1], "owners")) return run_threads(2, claim), owners != 1;
    return !answers_within(20);
}
