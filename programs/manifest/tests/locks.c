/* A worker takes one job from a queue, and a monitor looks for lost jobs. The flaw `gap` releases the lock in between. */
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static volatile int queued = 1, running;

static void *monitor(void *unused) {
    for (;; sleep(1)) {
        pthread_mutex_lock(&lock);
        if (queued + running != 1) abort();
        pthread_mutex_unlock(&lock);
    }
}

int main(int count, char **arguments) {
    pthread_t thread;
    pthread_create(&thread, 0, monitor, 0);
    usleep(500000);
    pthread_mutex_lock(&lock);
    queued--;
    if (!strcmp(arguments[1], "gap")) {
        pthread_mutex_unlock(&lock);
        pthread_mutex_lock(&lock);
    }
    running++;
    pthread_mutex_unlock(&lock);
    pause();
}
