// Races of threads and processes, each with a correct version. The first argument names one.
#include <assert.h>
#include <pthread.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static int is_correct;
static volatile int balance, is_open, is_closed, has_rate, rate;

// Each access has the lock, but the update as a whole does not.
static void *deposit(void *unused) {
    pthread_mutex_lock(&lock);
    int seen = balance;
    if (!is_correct) pthread_mutex_unlock(&lock), pthread_mutex_lock(&lock);
    balance = seen + 1;
    pthread_mutex_unlock(&lock);
    return unused;
}

// The survey has seen enough of the first thread long before the second one begins.
static void *count(void *unused) {
    for (int round = 0; round < 200; round++) {
        if (is_correct) __sync_fetch_and_add(&balance, 1);
        else balance = balance + 1;
    }
    return unused;
}

static void *publish(void *unused) {
    if (is_correct) rate = 3;
    has_rate = 1;
    rate = 3;
    return unused;
}

static void *use_rate(void *unused) {
    assert(!has_rate || rate);
    return unused;
}

static void *close_shop(void *unused) {
    is_open = 0;
    is_closed = 1;
    return unused;
}

// A run in the order of the starts never enters the branch.
static void *serve(void *unused) {
    if (is_open) assert(is_correct || !is_closed);
    return unused;
}

static void *check_open(void *unused) {
    assert(is_correct || !is_open);
    return unused;
}

// Only the C library writes the text.
static void *label(void *letter) {
    static char shared[8];
    char own[8], *text = is_correct ? own : shared;
    sscanf(letter, "%c", text + 1);
    assert(((volatile char *)text)[1] == *(char *)letter);
    return NULL;
}

// Starts so many equal threads and a last one, and waits for all.
static void run(int equals, void *(*first)(void *), void *(*last)(void *)) {
    pthread_t threads[equals + 1];
    for (int nth = 0; nth <= equals; nth++) pthread_create(&threads[nth], NULL, nth < equals ? first : last, nth ? "b" : "a");
    for (int nth = 0; nth <= equals; nth++) pthread_join(threads[nth], NULL);
}

// Two processes update a counter in a shared mapping, at times that are 60 ms apart.
static void share(void) {
    volatile int *counter = mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    for (int nth = 0; nth < 2; nth++) {
        if (fork()) continue;
        usleep(60000 * nth);
        if (is_correct) __sync_fetch_and_add(counter, 1);
        else *counter = *counter + 1;
        _exit(0);
    }
    while (wait(NULL) > 0) {}
    assert(*counter == 2);
}

int main(int count_of_arguments, char **arguments) {
    is_correct = count_of_arguments > 2, is_open = 1;
    if (!strcmp(arguments[1], "lock")) {
        run(1, deposit, deposit);
        assert(balance == 2);
    } else if (!strcmp(arguments[1], "loop")) {
        run(1, count, count);
        assert(balance == 400);
    }
    if (!strcmp(arguments[1], "crowd")) run(6, publish, use_rate);
    if (!strcmp(arguments[1], "branch")) run(1, close_shop, serve);
    if (!strcmp(arguments[1], "order")) run(1, close_shop, check_open);
    if (!strcmp(arguments[1], "text")) run(1, label, label);
    if (!strcmp(arguments[1], "mapping")) share();
}
