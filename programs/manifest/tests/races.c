// A server of items, with the flaw that its argument names. Each new item needs a call of `races stamps`.
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char *flaw;
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static char items[999][99];
static int count;

static int is(const char *name) { return !strcmp(flaw, name); }

static int has(const char *path) {
    for (int nth = 0; nth < count; nth++) {
        if (!strcmp(items[nth], path)) return 1;
    }
    return 0;
}

static int stamp(void) {
    struct sockaddr_in address = {AF_INET, htons(80), {inet_addr("10.0.0.1")}};
    struct timeval timeout = {0, is("impatient") ? 50000 : 0};
    int server = socket(AF_INET, SOCK_STREAM, 0);
    char answer[99];
    connect(server, (void *)&address, sizeof address);
    setsockopt(server, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    dprintf(server, "GET /stamp HTTP/1.1\r\n\r\n");
    int has_answer = read(server, answer, sizeof answer) > 0;
    close(server);
    return has_answer;
}

static int put(const char *path) {
    int before = count;
    if (has(path)) return is("rude") ? 500 : 200;
    pthread_mutex_unlock(&lock);
    int is_stamped = stamp();
    pthread_mutex_lock(&lock);
    if (!is_stamped) return 500;
    if (has(path)) return is("twice") || is("rude") ? 500 : 200;
    if (count != before && is("clash")) return 500;
    if (count != before && is("conflict")) return 409;
    if (count != before && is("loses")) return 200;
    if (is("single")) count = 0;
    strcpy(items[count++], path);
    return 200;
}

static void *serve(void *socket) {
    int client = (long)socket;
    char request[999] = "", path[99];
    if (read(client, request, sizeof request - 1) > 0 && sscanf(request, "%*s %98s", path) == 1) {
        pthread_mutex_lock(&lock);
        int status = is("stamps") ? 200 : request[0] == 'P' ? put(path) : has(path) ? 200 : 404;
        pthread_mutex_unlock(&lock);
        dprintf(client, "HTTP/1.1 %d X\r\nContent-Length: 0\r\n\r\n", status);
    }
    close(client);
    return 0;
}

int main(int _, char **arguments) {
    struct sockaddr_in address = {AF_INET, htons(80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    flaw = arguments[1];
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 8)) return 1;
    for (pthread_t thread;; pthread_detach(thread)) {
        pthread_create(&thread, 0, serve, (void *)(long)accept(listener, 0, 0));
    }
}
