#include "see.h"
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <signal.h>
#include <spawn.h>

static char *self;

static void *execute(void *unused) {
    execl(self, "from a thread", "5", (char *)0);
    return 0;
}

int main(int count, char **arguments) {
    if (count > 1) {
        printf("%s, descriptors %d %d\n", arguments[0], fcntl(20, F_GETFD), fcntl(21, F_GETFD));
        return atoi(arguments[1]) + (getpid() != gettid());
    }
    self = arguments[0];
    dup2(1, 20);
    dup3(1, 21, O_CLOEXEC);

    // A child has a copy of private memory, and more data passes than a pipe holds.
    static char data[300000];
    int ends[2];
    pipe(ends);
    pid_t child = fork();
    if (!child) {
        memset(data, 'x', sizeof data);
        _exit(write(ends[1], data, sizeof data) == sizeof data);
    }
    close(ends[1]);
    SEE(data[0]);
    long total = 0;
    for (long part; (part = read(ends[0], data + total, sizeof data - total)) > 0;) total += part;
    SEE(total + data[sizeof data - 1]);
    SEE(status_of(child));

    struct { sem_t ready; int value; } *shared = map(4096, MAP_SHARED);
    sem_init(&shared->ready, 1, 0);
    if (!(child = fork())) {
        if (!fork()) shared->value = 42, sem_post(&shared->ready), _exit(0);
        for (;;) pause();
    }
    sem_wait(&shared->ready);
    SEE(shared->value);
    kill(child, SIGKILL);
    SEE(status_of(child));

    static volatile int changed;
    if (!(child = vfork())) changed = 1, _exit(3);
    SEE(changed);
    SEE(status_of(child));

    char *words[] = {"spawned", "4", 0};
    int error = posix_spawn(&child, self, 0, 0, words, environ), status = status_of(child);
    SEE(error + status);
    SEE(posix_spawn(&child, "/missing", 0, 0, words, environ));
    SEE(system("echo one two | tr a-z A-Z; exit 6"));

    if (!(child = fork())) {
        pthread_t thread;
        pthread_create(&thread, 0, execute, 0);
        for (;;) pause();
    }
    SEE(status_of(child));

    SEE(execv("/", words));
    SEE(execv("/etc/passwd", words));
    char *unreadable[] = {(char *)8, 0}, *long_word[] = {data, 0};
    data[sizeof data - 1] = 0;
    SEE(execv(self, unreadable));
    SEE(execv(self, long_word));
}
