#include "see.h"
#include <elf.h>
#include <sys/auxv.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>

extern char _start[];
extern Elf64_Ehdr __ehdr_start;
static char zeros[3 << 20];
static int data = 7;
static __thread int local = 9;

int main(int count, char **arguments, char **environment) {
    SEE(count);
    SEE(strcmp(arguments[0], (char *)getauxval(AT_EXECFN)));
    SEE(((long)arguments - 8) % 16);
    printf("%s %p %s\n", environment[0], environment[1], (char *)getauxval(AT_PLATFORM));
    SEE(getauxval(AT_ENTRY) == (long)_start);
    SEE(getauxval(AT_PHDR) - (long)&__ehdr_start);
    SEE(getauxval(AT_PHNUM));
    SEE(getauxval(AT_PAGESZ));
    SEE(getauxval(AT_BASE) != 0);
    SEE(data + local);
    SEE(memcmp(zeros, zeros + 1, sizeof zeros - 1) + zeros[0]);
    SEE(dup(1) < 1024);

    struct timespec before, after;
    struct timeval middle;
    clock_gettime(CLOCK_REALTIME, &before);
    usleep(2000);
    gettimeofday(&middle, 0);
    syscall(SYS_clock_gettime, CLOCK_REALTIME, &after);
    long micros = middle.tv_sec * 1000000 + middle.tv_usec;
    SEE(micros >= before.tv_sec * 1000000 + before.tv_nsec / 1000 + 2000);
    SEE(micros <= after.tv_sec * 1000000 + after.tv_nsec / 1000);
    SEE(time(0) >= before.tv_sec - 1);
    SEE(clock_gettime(99, &after));
}
