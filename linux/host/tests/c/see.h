#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

// Prints an expression with its value, and with the error if the value is -1.
#define SEE(expression) see(#expression, (long)(expression))

static void see(const char *text, long value) {
    printf("%s = %ld, %d\n", text, value, value == -1 ? errno : 0);
    fflush(stdout);
}

// The status of a child, without the bit that says whether the computer writes core dumps.
static inline int status_of(pid_t child) {
    int status = -2;
    waitpid(child, &status, 0);
    return status & ~0x80;
}

static inline void *map(size_t length, int flags) {
    return mmap(0, length, PROT_READ | PROT_WRITE, flags | MAP_ANONYMOUS, -1, 0);
}

// Runs statements in a child. Returns its pid.
#define CHILD(...) ({ pid_t pid = fork(); if (!pid) { __VA_ARGS__; _exit(0); } pid; })

// Prints the bytes of one read.
static inline void see_read(int descriptor) {
    char bytes[100];
    long count = read(descriptor, bytes, sizeof bytes);
    for (int nth = 0; nth < count; nth++) printf(bytes[nth] < ' ' ? "\\%d " : "%c", bytes[nth]);
    SEE(count);
}
