// A counter in two tiers: `swept db`, and `swept BUG`, which serves HTTP. Each bug needs one stage of the sweep.
#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#ifndef DB_PORT
#define DB_PORT "81"
#endif

static const char *bug;
static atomic_long count, in_flight, pool = 10, has_given_up;

static int has(const char *name) { return !strcmp(bug, name); }

static void *store(void *argument) {
    int peer = (long)argument;
    char line[64] = "";
    if (read(peer, line, sizeof line - 1) > 0) {
        if (line[0] == 'A') count += atol(line + 4);
        if (line[0] == 'S') count = atol(line + 4);
        dprintf(peer, "%ld", (long)count);
    }
    close(peer);
    return 0;
}

// Returns the count, or -1 after an error or a second without an answer.
static long ask(const char *verb, long value) {
    struct addrinfo *db, hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    if (getaddrinfo("db", DB_PORT, &hints, &db)) return -1;
    int peer = socket(AF_INET, SOCK_STREAM, 0);
    struct timeval second = {1, 0};
    setsockopt(peer, SOL_SOCKET, SO_RCVTIMEO, &second, sizeof second);
    setsockopt(peer, SOL_SOCKET, SO_SNDTIMEO, &second, sizeof second);
    char line[64] = "";
    int answered = !connect(peer, db->ai_addr, db->ai_addrlen) && dprintf(peer, "%s %ld", verb, value) > 0 &&
                   read(peer, line, sizeof line - 1) > 0;
    close(peer);
    freeaddrinfo(db);
    return answered ? atol(line) : -1;
}

static long add(long delta) {
    if (has("race")) {
        long old = ask("GET", 0);
        return old < 0 ? old : ask("SET", old + delta);
    }
    if (has("busy")) {
        // Two additions must not be within their syncs at once.
        static atomic_long syncing;
        int file = open("/tmp/journal", O_CREAT | O_WRONLY, 0600);
        assert(write(file, "x", 1) == 1 && !syncing++);
        fsync(file);
        syncing--;
        close(file);
    }
    // No message and no sync comes between the check and the call.
    if (has("check") && access("/tmp/spool", F_OK)) assert(!mkdir("/tmp/spool", 0700) || errno != EEXIST);
    // A later version has a further statement, whose answer looks like that of the addition.
    if ((has("peek") || has("peek-retry")) && ask("GET", 0) < 0) return -1;
    long sum = ask(has("renamed") ? "AUG" : "ADD", delta);
    if (sum < 0 && (has("retry") || has("peek-retry"))) return ask("ADD", delta);
    if (sum < 0 && has("leak")) pool--;
    return sum;
}

static void *serve(void *argument) {
    int peer = (long)argument, length = 0, part = 1;
    char request[1024] = "", body[32];
    while (!strstr(request, "\r\n\r\n") && (part = read(peer, request + length, 1023 - length)) > 0) length += part;
    if (part > 0) {
        in_flight++;
        // So much work is worth a snapshot.
        for (int calls = 0; has("work") && calls < 300; calls++) access("/tmp", F_OK);
        long sum = pool <= 0 || has_given_up ? -1 : request[0] == 'P' ? add(atol(request + 6)) : ask("GET", 0);
        int size = sprintf(body, "%ld", sum);
        dprintf(peer, "HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: %d\r\n\r\n%s", sum < 0 ? 503 : 200, size, body);
        in_flight--;
    }
    close(peer);
    return 0;
}

// Gives up after half a minute without the database. No timer shows that limit. A weary one also gives up after ten errors.
static void *watch(void *argument) {
    int errors = 0;
    for (time_t seen = time(0);; usleep(has("weary") ? 100000 : 2000000)) {
        if (ask("GET", 0) >= 0) seen = time(0);
        else errors++;
        if (time(0) - seen > 30 || (has("weary") && errors == 10)) has_given_up = 1;
    }
    return argument;
}

// A crash between the truncation and the write leaves an empty file.
static void rewrite_settings(void) {
    char byte;
    int file = open("/tmp/settings", O_RDONLY);
    assert(file < 0 || read(file, &byte, 1) == 1);
    file = open("/tmp/settings", O_CREAT | O_TRUNC | O_WRONLY, 0600);
    assert(write(file, "x", 1) == 1);
}

static void stop(int signal) {
    assert(signal == SIGTERM && !in_flight);
    _exit(0);
}

int main(int words, char **word) {
    bug = word[words - 1];
    signal(SIGPIPE, SIG_IGN);
    pthread_t thread;
    if (has("silence") || has("weary")) pthread_create(&thread, 0, watch, 0);
    if (has("recovery")) rewrite_settings();
    if (has("stop")) signal(SIGTERM, stop);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(has("db") ? atoi(DB_PORT) : 80)};
    assert(!bind(listener, (void *)&address, sizeof address) && !listen(listener, 16));
    for (long peer; (peer = accept(listener, 0, 0)) >= 0; pthread_detach(thread))
        pthread_create(&thread, 0, has("db") ? store : serve, (void *)peer);
}
