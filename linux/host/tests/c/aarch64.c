// The instructions and registers that only ARM64 has. With an argument, it also prints the times at which its loops end.
#include "see.h"
#include <execinfo.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/syscall.h>
#include <time.h>

static int shows_times, lock, total;
static volatile long flag;
static __int128 pair;

static void *release(void *unused) { return usleep(3000), flag = 1, (void *)0; }

#define WAIT(name, ...) do { \
    pthread_t thread; \
    struct timespec time = {0}; \
    flag = 0, pthread_create(&thread, 0, release, 0); \
    __VA_ARGS__; \
    if (shows_times) clock_gettime(CLOCK_MONOTONIC, &time); \
    pthread_join(thread, 0), printf(name " %ld\n", time.tv_nsec); \
} while (0)

// Waits with each instruction that depends on its address. Returns 1 if one of them has a wrong effect.
long wait_with_all(volatile long *flag);
asm(".text; .globl wait_with_all; .type wait_with_all, %function; wait_with_all: mov x15, x30\n"
    "1: ldr x1, 8f; adr x2, 8f; ldr x3, [x2]; cmp x1, x3; b.ne 7f\n"
    "adrp x4, 8f; add x4, x4, :lo12:8f; eor x4, x4, x2; cbnz x4, 7f\n"
    "ldrsw x5, 8f; tbz x5, 63, 7f; ldr w6, 8f; tbnz x6, 32, 7f; cmp w5, w6; b.hi 7f; b.lt 7f\n"
    "ldr q0, 8f; mov x7, v0.d[1]; cmp x7, 5; b.ne 7f; ldr s0, 8f; fmov x7, d0; cmp x7, x6; b.ne 7f\n"
    "lsl x7, x6, 32; cbnz w7, 7f; cbz x7, 7f; prfm pldl1keep, 8f\n"
    "bl 6f; adr x9, 6f; blr x9; yield; ldr x10, [x0]; cbz x10, 1b\n"
    "mov x0, 0; ret x15; 6: ret; 7: mov x0, 1; ret x15\n"
    ".p2align 4; 8: .long 0xf9400020, 0xf9400020; .quad 5; .size wait_with_all, . - wait_with_all");

// Sleeps while it has the lock, so the others spin with exclusive loads and stores.
static void *add(void *unused) {
    for (int round = 0; round < 3; round++) {
        while (__atomic_exchange_n(&lock, 1, __ATOMIC_ACQUIRE)) {}
        int seen = total;
        usleep(500);
        total = seen + 1;
        __atomic_store_n(&lock, 0, __ATOMIC_RELEASE);
    }
    return 0;
}

static sigjmp_buf back;
static void leave(int signal) { siglongjmp(back, 1); }

static void unwind(int signal) {
    void *frames[20];
    SEE(backtrace(frames, 20));
}

// True if `smaps` has shared dirty memory in the mapping around an address.
static int is_dirty(void *address) {
    FILE *file = fopen("/proc/self/smaps", "r");
    char line[512];
    for (void *start, *end, *found = 0; fgets(line, sizeof line, file);) {
        if (sscanf(line, "%p-%p", &start, &end) == 2 && start <= address && address < end) found = start;
        if (found && !strncmp(line, "Shared_Dirty:", 13)) return atoi(line + 13) > 0;
    }
    return 0;
}

int main(int count, char **arguments) {
    shows_times = count > 1;
    WAIT("all", SEE(wait_with_all(&flag)));
    WAIT("pair", asm volatile("1: ldxp x0, x1, %0; mov x1, 7; stxp w2, x0, x1, %0; cbnz w2, 1b; ldr x0, %1; cbz x0, 1b"
                              : "+Q"(pair) : "Q"(flag) : "x0", "x1", "x2"));
    SEE(pair >> 64);
    pthread_t threads[3];
    for (int nth = 0; nth < 3; nth++) pthread_create(threads + nth, 0, add, 0);
    for (int nth = 0; nth < 3; nth++) pthread_join(threads[nth], 0);
    SEE(total);

    // Linux takes these arguments for the results of interrupted calls.
    for (long low = -517; low <= -511; low++) {
        long *address = (long *)((0x21L << 32) + (unsigned)low);
        mmap((void *)((long)address & -4096), 4096, PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
        SEE(syscall(SYS_getrandom, address, 8, 0));
        SEE(syscall(SYS_umask, low) * 0 + syscall(SYS_umask, (unsigned)low) + syscall(SYS_umask, 022));
    }

    // A predicate of SVE survives the interruptions of a computation.
    volatile long is_kept = 1;
    signal(SIGILL, leave);
    if (!sigsetjmp(back, 1))
        asm volatile(".arch_extension sve; ptrue p1.b, vl1; mov x0, 1 << 26; 1: subs x0, x0, 1; b.ne 1b; cntp %0, p1, p1.b"
                     : "=r"(is_kept) : : "x0", "cc");
    SEE(is_kept);

    // Redis starts on ARM only if a freed page that is written again is dirty in a child.
    char *page = map(4096, MAP_PRIVATE);
    *page = 1, madvise(page, 4096, MADV_FREE), *page = 2;
    SEE(status_of(CHILD(_exit(is_dirty(page)))));

    signal(SIGUSR1, unwind);
    raise(SIGUSR1);
}
