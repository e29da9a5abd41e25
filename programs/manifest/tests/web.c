// A small HTTP server for each checker, and a queue of jobs. Its argument names a planted bug.
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define HAS(name) (!strcmp(flaw, name))
#define IS(prefix) (!strncmp(in, prefix, strlen(prefix)))
#define SAY(...) (size += sprintf(out + size, __VA_ARGS__))

static const char *flaw;
static char in[4096], out[65536], lists[256][2048];
static int size, values[256], items[4096], count, accounts[4] = {100, 100, 100, 100};
static int is_locked;
static time_t start, due[4096];

static void plan(int id, int delay) {
    due[count] = time(0) + delay;
    items[count++] = id;
}

static int enqueue(int id) {
    static int nth;
    static char is_known[65521];
    // A duplicate gets no job, even if its first attempt has failed before it had one.
    if ((HAS("errs") || HAS("halts")) && is_known[id % sizeof is_known]++) return HAS("errs") ? 409 : 202;
    int is_hit = ++nth == 2;
    if (is_hit && HAS("halts")) return 500;
    if (!(is_hit && HAS("loses")) && !(HAS("dies") && nth > 8)) plan(id, HAS("slow") ? 60 : 1);
    if (is_hit && HAS("repeats")) plan(id, 70);
    if (is_hit && HAS("invents")) plan(9999, 1);
    SAY("{\"job\":{\"id\":%d}}", id);
    return is_hit && HAS("refuses") ? 400 : is_hit && HAS("errs") ? 500 : 202;
}

static int handle(char *body) {
    int a, b, c, keeps = !HAS("ignores");
    if (IS("GET /health")) return SAY("warming up"), time(0) < start + 3 || HAS("ill") ? 503 : 200;
    if (sscanf(in, "POST /status/%d", &a)) return a;
    if (IS("POST /slow")) return usleep(900000), 201;
    if (IS("POST /locked")) return is_locked ? 409 : 201;
    if (IS("POST /stock")) return ++count > (sscanf(in, "POST /stock/%d", &a) == 1 ? a : 2) ? 409 : 201;
    if (IS("POST /echo")) return SAY("%s", in + 5), 200;
    if (HAS("jams") && sscanf(in, "PUT /values/%d", &a) && a % 2) return 500;
    if (HAS("jams") && sscanf(in, "POST /transfer/%d/%d", &a, &b) && !(a && b)) return 500;
    if (sscanf(in, "PUT /values/%d", &a)) return values[a] = keeps * atoi(body), 204;
    if (sscanf(in, "DELETE /values/%d", &a)) return b = values[a], values[a] = 0, b ? 204 : 404;
    if (sscanf(in, "POST /values/%d/%d/%d", &a, &b, &c))
        return !values[a] ? 404 : values[a] != b ? 412 : (values[a] = c, 200);
    if (sscanf(in, "GET /values/%d", &a)) return SAY("{\"data\":\"%d\"}", values[a]), values[a] ? 200 : 404;
    if (sscanf(in, "POST /add/%d", &a)) return SAY("%d", values[0] += keeps * a), 200;
    if (sscanf(in, "POST /items/%d", &a)) return keeps ? plan(a, 0) : (void)0, HAS("refuses") && count == 1 ? 400 : 201;
    if (IS("POST /jobs") && sscanf(body, "{\"id\":%d}", &a)) return enqueue(a);
    if (sscanf(in, "POST /transfer/%d/%d/%d", &a, &b, &c))
        return accounts[a] < c ? 409 : (accounts[a] -= c, accounts[b] += keeps * c, 200);
    SAY("[ ");
    if (IS("GET /accounts")) {
        for (a = 0; a < 4; a++) SAY("%d,", accounts[a]);
    } else if (sscanf(in, "GET /events/%d", &a)) {
        for (; a < count; a++) SAY("[%d,%d],", a, items[a]);
    } else if (a = 0, sscanf(in, "GET /items/%d", &a) || IS("GET /items")) {
        for (b = 0; b < count; b++)
            if (!a || items[b] == a) SAY("{\"id\":%d,\"done\":%s},", items[b], time(0) < due[b] ? "false" : "true");
    } else if (IS("POST /txn")) {
        while ((body = strchr(body + 1, '['))) {
            if (sscanf(body, "[\"r\",%d", &a)) SAY("[\"r\",%d,[%s]],", a, lists[a] + 1);
            if (!sscanf(body, "[\"append\",%d,%d", &a, &b)) continue;
            if (keeps) sprintf(strchr(lists[a], 0), ",%d", b);
            SAY("[\"append\",%d,%d],", a, b);
        }
    } else {
        return 404;
    }
    out[size - 1] = ']';
    return 200;
}

int main(int argc, char **argv) {
    flaw = argv[argc - 1];
    start = time(0);
    is_locked = HAS("locks") && open("/tmp/lock", O_CREAT | O_EXCL, 0600) < 0;
    struct sockaddr_in address = {AF_INET, htons(80), {HAS("local") ? htonl(INADDR_LOOPBACK) : 0}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    if (bind(listener, (void *)&address, sizeof address) || listen(listener, 99)) return 1;
    for (int peer; (peer = accept(listener, 0, 0)) >= 0; close(peer)) {
        memset(in, 0, sizeof in);
        char *end = read(peer, in, sizeof in - 1) > 0 ? strstr(in, "\r\n\r\n") : 0, answer[70000];
        if (!end) continue;
        FILE *canned = IS("GET /canned") ? fopen("canned", "r") : 0;
        if (canned) {
            send(peer, answer, fread(answer, 1, sizeof answer, canned), MSG_NOSIGNAL);
            fclose(canned);
            continue;
        }
        *out = size = 0;
        int status = handle(end + 4), length = sprintf(answer, "HTTP/1.1 %d X\r\n", status);
        // A crash after the head of an answer without a length.
        if (HAS("cuts")) length += sprintf(answer + length, "\r\n%s", rand() % 3 ? out : "");
        else length += sprintf(answer + length, "Content-Length: %d\r\n\r\n%s", size, out);
        send(peer, answer, length, MSG_NOSIGNAL);
    }
}
