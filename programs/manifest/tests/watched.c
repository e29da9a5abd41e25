// A database that answers like PostgreSQL, and a web server with a pool of connections to it. The arguments name habits.
#include <arpa/inet.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { OK, BROKEN, LATE };

static char **habits;
static int pool[100], pooled, workers;
static time_t broken_until;

static int has(const char *habit) {
    for (char **each = habits; *each; each++) {
        if (!strcmp(*each, habit)) return 1;
    }
    return 0;
}

static void start(void *(*function)(void *), long argument) {
    pthread_t thread;
    pthread_create(&thread, 0, function, (void *)argument);
    pthread_detach(thread);
}

static void *rest(void *seconds) {
    sleep((long)seconds);
    return 0;
}

static int is_readable(int connection, int milliseconds) {
    return poll(&(struct pollfd){connection, POLLIN}, 1, milliseconds) == 1;
}

static void *session(void *argument) {
    int client = (long)argument;
    char statement;
    while (is_readable(client, has("closes") ? 2000 : -1) && read(client, &statement, 1) == 1) {
        write(client, statement == 'B' ? "Z\0\0\0\5T" : "Z\0\0\0\5I", 6);
    }
    close(client);
    return 0;
}

static int dial(void) {
    struct sockaddr_in address = {AF_INET, htons(5432), {inet_addr("10.0.0.1")}};
    int connection = socket(AF_INET, SOCK_STREAM, 0);
    connect(connection, (void *)&address, sizeof address);
    return connection;
}

static int ask(int connection, const char *statement) {
    char answer[6];
    if (write(connection, statement, 1) != 1) return BROKEN;
    if (!is_readable(connection, 100)) return LATE;
    return recv(connection, answer, sizeof answer, MSG_WAITALL) == sizeof answer ? OK : BROKEN;
}

static int transact(void) {
    while (has("validates") && pooled && is_readable(pool[pooled - 1], 0)) close(pool[--pooled]);
    int connection = pooled ? pool[--pooled] : dial(), result = ask(connection, "B");
    if (result == LATE && has("keeps-transaction")) return result;
    if (result == OK) result = ask(connection, "C");
    if (result == OK) pool[pooled++] = connection;
    else if (!has("keeps-descriptor")) close(connection);
    return result;
}

// Holds a lock for as long as the server lives.
static void *lead(void *unused) {
    for (;; usleep(100000)) {
        int connection = dial();
        if (ask(connection, "B") == OK) is_readable(connection, -1);
        close(connection);
    }
}

// Returns the status of the answer, or 0 for none.
static int order(void) {
    if (has("starts-workers") && workers++ < 60) start(rest, 100000);
    if (time(0) < broken_until || has("fails-sometimes") && ++workers % 3 == 0) return 500;
    if (transact() == OK || has("retries") && transact() == OK) return 200;
    if (has("forgets")) return 0;
    if (has("backs-off")) sleep(130);
    if (has("trips")) broken_until = time(0) + 3;
    if (has("keeps-connection")) dial();
    if (has("keeps-thread")) start(rest, 100000);
    if (has("caches-thread")) start(rest, 60);
    if (has("keeps-child") && !fork()) _exit(0);
    return 502;
}

static void *request(void *argument) {
    int client = (long)argument, status;
    char text[1000] = "";
    for (int length = 0, more; !strstr(text, "\r\n\r\n"); length += more) {
        if ((more = read(client, text + length, sizeof text - 1 - length)) <= 0) return close(client), NULL;
    }
    if (strstr(text, "/poll")) sleep(100000);
    if (!(status = order())) return 0;
    dprintf(client, "HTTP/1.1 %d\r\nContent-Length: 0\r\n\r\n", status);
    close(client);
    return 0;
}

int main(int count, char **arguments) {
    habits = arguments;
    struct sockaddr_in address = {AF_INET, htons(has("database") ? 5432 : 80)};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    signal(SIGPIPE, SIG_IGN);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) return 1;
    if (has("leads")) start(lead, 0);
    for (;;) start(has("database") ? session : request, accept(listener, 0, 0));
}
