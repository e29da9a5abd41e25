/* Programs with a bug at a rare place. The first argument names one, and a second one repairs it. */
#include <arpa/inet.h>
#include <assert.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

static int is_repaired;

static void must(int has_worked) {
    if (!has_worked) exit(1);
}

static long get(int file, long at) {
    long value = 0;
    must(pread(file, &value, sizeof value, at) >= 0);
    return value;
}

static void put(int file, long at, long value) { must(pwrite(file, &value, sizeof value, at) == sizeof value); }

static int open_data(void) {
    int file = open("/data", O_RDWR | O_CREAT, 0600);
    must(file >= 0 && !fsync(file) && !fsync(open("/", O_RDONLY)));
    return file;
}

/* One commit in 40 extends the file, and the header with the new length may reach the disk first. */
static void grow(void) {
    int file = open_data();
    assert(get(file, 0) / 40 * 4096 <= lseek(file, 0, SEEK_END));
    for (long commit = get(file, 0) + 1; commit < 100; commit++) {
        if (commit % 40 == 0) must(!ftruncate(file, commit / 40 * 4096) && !(is_repaired && fsync(file)));
        put(file, 0, commit);
        must(!fsync(file));
        usleep(100000);
    }
}

/* One commit in 70 compacts the log. Its recovery removes the old file before it renames the new one. */
static void compact(void) {
    int file = open_data();
    assert(!get(file, 0) || !access("/log", F_OK));
    if (!access("/new", F_OK)) {
        must(is_repaired || !unlink("/log"));
        must(!rename("/new", "/log"));
    }
    if (!get(file, 0)) must(!close(creat("/log", 0600)));
    for (long commit = get(file, 0) + 1; commit < 100; commit++) {
        put(file, 0, commit);
        must(!fsync(file));
        if (commit == 70) must(!close(creat("/new", 0600)) && !rename("/new", "/log"));
        usleep(100000);
    }
}

/* Repeats a failed sync, and then counts the commit as durable. */
static void retry(void) {
    int file = open_data(), pages = open("/pages", O_RDWR | O_CREAT, 0600);
    must(pages >= 0 && !fsync(open("/", O_RDONLY)));
    assert(!get(file, 0) || get(pages, 0));
    sleep(1);
    if (get(file, 0)) return;
    put(pages, 0, 1);
    while (fsync(pages)) must(!is_repaired);
    put(file, 0, 1);
    must(!fsync(file));
}

/* A checkpoint syncs three files, and is repeated if one fails. The next commit writes their pages again. */
static void checkpoint(void) {
    int file = open_data(), parts[3];
    const char *names[] = {"/status", "/table", "/index"};
    for (int nth = 0; nth < 3; nth++) must((parts[nth] = open(names[nth], O_RDWR | O_CREAT, 0600)) >= 0);
    must(!fsync(open("/", O_RDONLY)));
    assert(get(parts[1], 0) >= get(file, 0));
    for (long commit = get(file, 0) + 1;; commit++) {
        for (int nth = 0; nth < 3; nth++) put(parts[nth], 0, commit);
        while (fsync(parts[0]) || fsync(parts[1]) || fsync(parts[2])) must(!is_repaired && !usleep(300000));
        put(file, 0, commit);
        must(!fsync(file));
        sleep(1);
    }
}

static struct sockaddr_in bank_address(void) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(7000), .sin_addr = {inet_addr("10.0.0.1")}};
}

static void bank(void) {
    struct sockaddr_in address = bank_address();
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    must(!bind(listener, (void *)&address, sizeof address) && !listen(listener, 8));
    for (char line[32], last[32] = "";;) {
        int peer = accept(listener, 0, 0);
        while (recv(peer, line, sizeof line, MSG_WAITALL) == sizeof line) {
            if (!strncmp(line, "pay", 3)) {
                assert(is_repaired || strcmp(line, last));
                strcpy(last, line);
            }
            send(peer, "k", 1, MSG_NOSIGNAL);
        }
        close(peer);
    }
}

/* Repeats each request whose answer is lost. One in 100 is a payment. */
static void shop(void) {
    struct sockaddr_in address = bank_address();
    struct timespec start;
    clock_gettime(CLOCK_REALTIME, &start);
    for (int nth = 0, peer = -1; nth < 100; usleep(50000)) {
        char line[32] = "";
        sprintf(line, "%s %ld", nth == 60 ? "pay" : "get", start.tv_nsec);
        if (send(peer, line, sizeof line, MSG_NOSIGNAL) > 0 && read(peer, line, 1) == 1) {
            nth++;
        } else {
            close(peer);
            connect(peer = socket(AF_INET, SOCK_STREAM, 0), (void *)&address, sizeof address);
        }
    }
}

static volatile sig_atomic_t has_rung;

static void ring(int number) { has_rung = number; }

/* A single thread expects to begin its wait before its timer expires. */
static void alarm_clock(void) {
    signal(SIGALRM, ring);
    for (int round = 0; round < 20; round++) {
        has_rung = 0;
        ualarm(20000, 0);
        assert(is_repaired || !has_rung);
        while (!has_rung) usleep(100000);
    }
}

static void *add(void *count) {
    int seen = *(int *)count;
    access("settings", F_OK);
    *(int *)count = seen + 1;
    return 0;
}

/* A client whose threads lose an update. */
static void race(void) {
    for (char line[200]; fgets(line, sizeof line, stdin); fflush(stdout)) {
        int count = 0;
        pthread_t threads[2];
        for (int nth = 0; nth < 2; nth++) pthread_create(&threads[nth], 0, add, &count);
        for (int nth = 0; nth < 2; nth++) pthread_join(threads[nth], 0);
        assert(count == 2);
        printf("{\"type\": \"add_ok\", \"in_reply_to\": %ld}\n", atol(strstr(line, "msg_id") + 8));
    }
}

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static long balances[2];

static void book(long first, long second) {
    pthread_mutex_lock(&lock);
    balances[0] += first;
    balances[1] += second;
    pthread_mutex_unlock(&lock);
}

static void *audit(void *unused) {
    for (;; usleep(70000)) {
        pthread_mutex_lock(&lock);
        assert(balances[0] + balances[1] == 0);
        pthread_mutex_unlock(&lock);
    }
}

/* Releases its lock in the middle of a transfer, without a system call. */
static void transfer(void) {
    pthread_t auditor;
    pthread_create(&auditor, 0, audit, 0);
    for (;; usleep(50000)) {
        book(-1, is_repaired);
        book(0, !is_repaired);
    }
}

/* Prints a line in two parts, which ends after a second. */
static void lead(void) {
    fputs("became ", stderr);
    sleep(1);
    fputs("leader\n", stderr);
}

int main(int count, char **words) {
    is_repaired = count > 2;
#define RUN(program) if (!strcmp(words[1], #program)) program()
    RUN(grow);
    RUN(compact);
    RUN(retry);
    RUN(checkpoint);
    RUN(bank);
    RUN(shop);
    RUN(alarm_clock);
    RUN(race);
    RUN(transfer);
    RUN(lead);
    for (;;) sleep(1);
}
