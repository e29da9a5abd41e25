// Tests of threads, with the flaw that the argument names. Each fails with status 1.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <fcntl.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/stat.h>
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
    struct statx found;
    if (statx(AT_FDCWD, "owner", 0, 0, &found) == 0) return unused;
    close(open("owner", O_CREAT, 0600));
    owners++;
    return unused;
}

static void *take_ticket_slowly(void *unused) {
    int last = tickets;
    getppid();
    tickets = last + 1;
    owners += last == 0;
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

static int serve(void) {
    struct sockaddr_in address = {AF_INET, htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 8)) return 1;
    for (char request[9];;) {
        int client = accept(listener, 0, 0);
        if (read(client, request, sizeof request) > 0 && getppid()) write(client, "pong\n", 5);
    }
}

static int ask(void) {
    struct sockaddr_in address = {AF_INET, htons(80), {inet_addr("10.0.0.2")}};
    struct timeval timeout = {0, 300000};
    int server = socket(AF_INET, SOCK_STREAM, 0);
    char reply[9];
    usleep(500000);
    connect(server, (void *)&address, sizeof address);
    setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    write(server, "ping\n", 5);
    return read(server, reply, sizeof reply) <= 0;
}

int main(int count, char **arguments) {
    if (count > 2) usleep(1500000);
    if (!strcmp(arguments[1], "tickets")) return run_threads(2, take_ticket), tickets != 2;
    if (!strcmp(arguments[1], "crowd")) return run_threads(8, take_ticket_slowly), owners == 8;
    if (!strcmp(arguments[1], "owners")) return run_threads(2, claim), owners != 1;
    if (!strcmp(arguments[1], "serve")) return serve();
    if (!strcmp(arguments[1], "ask")) return ask();
    return !answers_within(20);
}
