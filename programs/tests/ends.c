// Ends or gets stuck in the way that its argument names.
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define CASE(name) if (!strcmp(arguments[1], name))

static sigjmp_buf recovery;
static sem_t never;

static void ignore(int signal) {}
static void leave(int signal) { _exit(1); }
static void recover(int signal) { siglongjmp(recovery, 1); }
static void fault(void) { *(volatile int *)0 = 1; }
static void *print(void *text) { return fputs(text, stderr), NULL; }
static void *block(void *unused) { return sem_wait(&never), NULL; }
static void *go_on(void *text) { return print(text), sleep(1), NULL; }

static void in_thread(void *(*work)(void *), char *argument) {
    pthread_t thread;
    pthread_create(&thread, 0, work, argument);
    pthread_join(thread, 0);
}

static int connect_to_itself(void) {
    struct sockaddr_in address = {AF_INET, htons(80), {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0), client = socket(AF_INET, SOCK_STREAM, 0);
    bind(listener, (struct sockaddr *)&address, sizeof address);
    listen(listener, 8);
    connect(client, (struct sockaddr *)&address, sizeof address);
    return client;
}

static void await_disk_error(void) {
    int file = open("/tmp/log", O_CREAT | O_WRONLY | O_APPEND, 0600);
    while (write(file, "x", 1) == 1 && !fsync(file)) usleep(100000);
    perror("log");
}

int main(int count, char **arguments) {
    char *trace = "Stapel:\n  in work\nFehler: a bug\n";
    sem_init(&never, 0, 0);
    signal(SIGINT, ignore);
    sleep(1);
    CASE("handler exits") signal(SIGSEGV, leave), fault();
    CASE("handler recovers") {
        if (sigsetjmp(recovery, 1)) return 1;
        signal(SIGSEGV, recover), fault();
    }
    CASE("worker loses its connection") if (!fork()) {
        int client = connect_to_itself();
        shutdown(client, SHUT_WR);
        send(client, "x", 1, 0);
    }
    CASE("thread dies") in_thread(print, trace);
    CASE("thread logs") in_thread(print, "begun\ndone\n"), in_thread(go_on, trace);
    CASE("thread dies in a stop") {
        signal(SIGTERM, ignore);
        while (!usleep(300000)) {}
        return in_thread(print, trace), 0;
    }
    CASE("stuck") in_thread(block, 0);
    CASE("stuck with a client") signal(SIGTERM, ignore), connect_to_itself(), in_thread(block, 0);
    CASE("idle alone") in_thread(print, ""), block(0);
    CASE("idle until SIGTERM") signal(SIGTERM, ignore), in_thread(block, 0);
    CASE("disk: worker aborts") {
        if (!fork()) await_disk_error(), abort();
        return wait(0), sleep(1), 1;
    }
    CASE("disk: aborts later") await_disk_error(), sleep(1), abort();
    CASE("disk: faults") await_disk_error(), fault();
    CASE("disk: handler exits") signal(SIGSEGV, leave), await_disk_error(), fault();
    pause();
}
