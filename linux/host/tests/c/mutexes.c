// Polls under two mutexes, and counts its rounds. With an argument, it prints their number.
#include "see.h"
#include <pthread.h>

static pthread_mutex_t outer = PTHREAD_MUTEX_INITIALIZER, inner = PTHREAD_ERRORCHECK_MUTEX_INITIALIZER_NP;
static int is_done;

static void *finish(void *unused) {
    usleep(3000);
    pthread_mutex_lock(&outer), is_done = 1, pthread_mutex_unlock(&outer);
    return 0;
}

static long poll_with(int inner_locks) {
    pthread_t thread;
    long rounds = is_done = 0;
    pthread_create(&thread, 0, finish, 0);
    for (int has_seen = 0; !has_seen; rounds++) {
        pthread_mutex_lock(&outer);
        for (int nth = 0; nth < inner_locks; nth++) pthread_mutex_lock(&inner), pthread_mutex_unlock(&inner);
        has_seen = is_done;
        pthread_mutex_unlock(&outer);
    }
    pthread_join(thread, 0);
    return rounds;
}

int main(int count, char **arguments) {
    for (int inner_locks = 0; inner_locks < 4; inner_locks++) SEE(poll_with(inner_locks) * (count - 1));
    SEE(status_of(CHILD(poll_with(0))));
    int errors = 0;
    for (int nth = 0; nth < 50000; nth++) errors += pthread_mutex_unlock(&inner) == EPERM;
    SEE(errors);
}
