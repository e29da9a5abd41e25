// A database, and a web server whose pool of four connections loses a place at each late answer to a query.
#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

static struct sockaddr_in address = {AF_INET};
static char line[1000];

// True if a whole line comes back, without a silence of 50 ms.
static int ask(int connection, const char *text) {
    struct pollfd answer = {connection, POLLIN};
    dprintf(connection, "%s\n", text);
    for (int length; poll(&answer, 1, 50) == 1 && (length = read(connection, line, sizeof line)) > 0;) {
        if (line[length - 1] == '\n') return 1;
    }
    return 0;
}

// A new connection begins with a login, so the number of packets differs between requests.
static int log_in(void) {
    int connection = socket(AF_INET, SOCK_STREAM, 0);
    if (!connect(connection, (void *)&address, sizeof address) && ask(connection, "login")) return connection;
    close(connection);
    return -1;
}

int main(int count, char **arguments) {
    int is_database = count > 1, listener = socket(AF_INET, SOCK_STREAM, 0), places = 4, idle = -1;
    signal(SIGPIPE, SIG_IGN);
    address.sin_port = htons(is_database ? 7000 : 80);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 64)) return 1;
    address.sin_port = htons(7000);
    address.sin_addr.s_addr = inet_addr("10.0.0.1");
    for (;;) {
        int client = accept(listener, 0, 0), length, status = 503;
        while (is_database && (length = read(client, line, sizeof line)) > 0) write(client, line, length);
        if (!is_database && read(client, line, sizeof line) > 0) {
            if (places > 0 && idle < 0) idle = log_in();
            if (idle >= 0 && ask(idle, "query")) {
                status = 200;
            } else if (idle >= 0) {
                close(idle);
                idle = -1;
                places--;
            }
            dprintf(client, "HTTP/1.1 %d\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", status);
        }
        close(client);
    }
}
