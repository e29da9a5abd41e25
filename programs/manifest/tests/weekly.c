// Small services for the tests of killed workers and of long times. The first argument chooses one.
#include <fcntl.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

static int listener(void) {
    struct sockaddr_in any = {AF_INET, htons(80)};
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    if (bind(fd, (void *)&any, sizeof any) || listen(fd, 16)) exit(3);
    return fd;
}

// Answers one request of HTTP.
static void answer(int from, int status) {
    char request[1024];
    int fd = accept(from, 0, 0);
    if (read(fd, request, sizeof request) > 0) dprintf(fd, "HTTP/1.0 %d X\r\n\r\nok", status);
    close(fd);
}

// Keeps one worker. After its death, the parent `replaces` it, `exits`, `crashes`, or does nothing.
static void prefork(const char *reaction) {
    int fd = listener();
    do {
        if (!fork()) for (;;) answer(fd, 200);
        wait(0);
    } while (!strcmp(reaction, "replaces"));
    if (!strcmp(reaction, "exits")) exit(1);
    if (!strcmp(reaction, "crashes")) abort();
    for (;;) pause();
}

// Fails once its uptime in milliseconds no longer fits into 31 bits.
static void counts_milliseconds(void) {
    int fd = listener();
    for (time_t start = time(0);;) answer(fd, (time(0) - start) * 1000 >> 31 ? 500 : 200);
}

// Opens a file, and ends when the local time goes back, or at a Unix time.
static void watches_clock(const char *file, time_t end) {
    if (!fopen(file, "r")) exit(3);
    for (time_t last = 0;; sleep(1)) {
        time_t now = time(0), local = now + localtime(&now)->tm_gmtoff;
        if (local < last || now >= end) exit(1);
        last = local;
    }
}

// Wakes each hour for so many hours, and then never again.
static void has_chore(int hours) {
    while (hours--) sleep(3600);
    for (;;) pause();
}

// Syncs a file that has no changes.
static void syncs_clean_file(void) {
    for (int fd = open("/tmp/clean", O_CREAT | O_WRONLY, 0600);; sleep(1)) fsync(fd);
}

static void echoes(void) {
    int fd = accept(listener(), 0, 0);
    for (char byte; read(fd, &byte, 1) == 1 && write(fd, &byte, 1) == 1;) {}
    for (;;) pause();
}

// Uses a connection every 100 s. Exits with 1 after a reset, and with 4 after silence.
static void asks_rarely(int keepalive) {
    struct addrinfo *db;
    struct timeval patience = {5};
    int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &keepalive, sizeof keepalive);
    setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (getaddrinfo("db", "80", &(struct addrinfo){.ai_family = AF_INET}, &db) || connect(fd, db->ai_addr, db->ai_addrlen)) exit(3);
    for (char byte = 0;; sleep(100)) {
        time_t asked = time(0);
        if (send(fd, &byte, 1, MSG_NOSIGNAL) != 1 || read(fd, &byte, 1) != 1) exit(time(0) - asked < 2 ? 1 : 4);
    }
}

int main(int count, char **words) {
    if (count < 2) return 3;
    if (!strcmp(words[1], "prefork")) prefork(words[2]);
    if (!strcmp(words[1], "uptime")) counts_milliseconds();
    if (!strcmp(words[1], "clock")) watches_clock(words[2], atol(words[3]));
    if (!strcmp(words[1], "chore")) has_chore(atoi(words[2]));
    if (!strcmp(words[1], "sync")) syncs_clean_file();
    if (!strcmp(words[1], "echo")) echoes();
    if (!strcmp(words[1], "ask")) asks_rarely(atoi(words[2]));
    return 3;
}
