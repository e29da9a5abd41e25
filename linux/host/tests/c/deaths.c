#include "see.h"
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <sys/prctl.h>

static struct { pthread_mutex_t mutex; sem_t ready; } *shared;
static pid_t child;

static void lock(void) { pthread_mutex_lock(&shared->mutex), sem_post(&shared->ready); }

static void recover(int result) {
    SEE(result);
    pthread_mutex_consistent(&shared->mutex), pthread_mutex_unlock(&shared->mutex);
}

static void *fork_and_end(void *unused) {
    child = CHILD(prctl(PR_SET_PDEATHSIG, SIGKILL); sem_post(&shared->ready); pause());
    sem_wait(&shared->ready);
    return 0;
}

int main(void) {
    pthread_mutexattr_t robust;
    shared = map(4096, MAP_SHARED);
    pthread_mutexattr_init(&robust), pthread_mutexattr_setpshared(&robust, 1), pthread_mutexattr_setrobust(&robust, 1);
    pthread_mutex_init(&shared->mutex, &robust), sem_init(&shared->ready, 1, 0);
    child = CHILD(lock(); pause());
    sem_wait(&shared->ready), kill(child, SIGKILL);
    SEE(status_of(child));
    recover(pthread_mutex_trylock(&shared->mutex));
    for (int way = 0; way < 3; way++) {
        child = CHILD(
            lock(), usleep(5000);
            if (way == 0) raise(SIGKILL);
            if (way == 1) ualarm(1000, 0), pause();
            execlp("true", "true", (char *)0));
        sem_wait(&shared->ready);
        recover(pthread_mutex_lock(&shared->mutex));
        SEE(status_of(child));
    }

    pthread_t thread;
    pthread_create(&thread, 0, fork_and_end, 0), pthread_join(thread, 0);
    SEE(status_of(child));

    // A stopped process gets `SIGHUP` when its group becomes an orphan.
    prctl(PR_SET_CHILD_SUBREAPER, 1), signal(SIGHUP, SIG_DFL);
    SEE(status_of(CHILD(setsid(); waitpid(CHILD(setpgid(0, 0); raise(SIGSTOP)), 0, WUNTRACED))));
    SEE(status_of(-1));
}
