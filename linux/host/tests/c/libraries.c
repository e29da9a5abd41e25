// With LIBRARY, a library. Otherwise a program that calls three copies of it: one is linked, and it loads the others.
#include <dlfcn.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

int next_ticket(void);

#ifdef LIBRARY
static volatile int count;

int next_ticket(void) { return ++count; }
#else
static void *idle(void *argument) { return argument; }

static int take_from(const char *path) {
    void *library = dlopen(path, RTLD_NOW);
    int ticket = ((typeof(next_ticket) *)dlsym(library, "next_ticket"))();
    dlclose(library);
    return ticket;
}

int main(void) {
    // Only a program with threads gets breakpoints.
    pthread_t thread;
    pthread_create(&thread, 0, idle, 0);
    pthread_join(thread, 0);
    int sum = next_ticket();
    if (fork() == 0) return next_ticket() + take_from("/app/libloaded.so");
    int status;
    wait(&status);
    // Each gets the addresses of the last one.
    sum += take_from("/app/libloaded.so") + take_from("/app/stripped.node");
    sum += take_from("/app/libloaded.so");
    printf("%d %d\n", sum, WEXITSTATUS(status));
}
#endif
