// Runs a copy of one of its functions, as V8 does with its built-in ones.
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>

#ifdef __x86_64__
static const char breakpoint[] = {6};
#else
static const char breakpoint[] = {0x47, 0x53, 0, 0};
#endif

static long mix(long *numbers, int *count) {
    for (int at = 1; at < *count; at++) numbers[at] = numbers[at] * 3 + numbers[at - 1];
    return numbers[*count - 1];
}

static void *idle(void *argument) { return argument; }

int main(int arguments, char **argument) {
    // Only a program with threads gets breakpoints.
    pthread_t thread;
    pthread_create(&thread, 0, idle, 0);
    unsigned char *copy = mmap(0, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    memcpy(copy, mix, 512);
    int breakpoints = 0, count = 4;
    for (int at = 0; at < 512; at++) breakpoints += !memcmp(copy + at, breakpoint, sizeof breakpoint);
    // An invalid instruction of its own.
    if (arguments > 1) strcpy(mempcpy(copy, breakpoint, sizeof breakpoint), " has no original");
    mprotect(copy, 4096, PROT_READ | PROT_EXEC);
    long numbers[] = {1, 2, 3, 4};
    printf("%d %ld\n", breakpoints > 3, ((typeof(mix) *)copy)(numbers, &count));
}
