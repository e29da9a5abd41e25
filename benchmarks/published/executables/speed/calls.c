// Repeats a system call, or a switch to another thread and back: calls call|switch COUNT
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <unistd.h>

static sem_t ping, pong;

static void *answer(void *unused) {
    while (sem_wait(&ping) == 0) sem_post(&pong);
    return unused;
}

int main(int count, char **words) {
    pthread_t thread;
    if (count != 3) return 2;
    int switches = *words[1] == 's';
    if (switches) pthread_create(&thread, 0, answer, 0);
    sleep(1);
    for (long left = atol(words[2]); left > 0; left--) {
        if (switches) sem_post(&ping), sem_wait(&pong);
        else lseek(0, 0, SEEK_SET);
    }
    pause();
}
