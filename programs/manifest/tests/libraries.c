// With LIBRARY, an account without a lock. Otherwise a program whose threads pay into it, in the way that its argument names.
#include <dlfcn.h>
#include <pthread.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

int deposit(int amount);

#ifdef LIBRARY
static volatile int balance;

int deposit(int amount) { return balance += amount; }
#else
static typeof(deposit) *pay = deposit;

static void *customer(void *amount) { return (void *)(long)pay((long)amount); }

static void serve(long amount) {
    pthread_t threads[3];
    for (int nth = 0; nth < 3; nth++) pthread_create(threads + nth, 0, customer, (void *)amount);
    for (int nth = 0; nth < 3; nth++) pthread_join(threads[nth], 0);
}

int main(int _, char **arguments) {
    int status;
    if (!strcmp(arguments[1], "loaded")) {
        serve(0);
        pay = dlsym(dlopen("./libloaded.so", RTLD_NOW), "deposit");
    }
    if (!strcmp(arguments[1], "forked") && fork()) return wait(&status) < 0 || status != 0;
    serve(1);
    return pay(0) != 3;
}
#endif
