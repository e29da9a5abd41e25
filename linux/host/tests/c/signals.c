#include "see.h"
#include <fenv.h>
#include <setjmp.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <ucontext.h>

#ifdef __x86_64__
#define INVALID "movq %2, %%xmm3; ud2; movq %%xmm3, %1" : "=a"(general), "=r"(vector) : "r"(40L) : "xmm3"
#define BREAKPOINT "int3"
#define PRIVILEGED "hlt"

static int is_write(mcontext_t *registers) { return registers->gregs[REG_ERR] & 2; }

static void skip(int signal, siginfo_t *info, void *context) {
    mcontext_t *registers = &((ucontext_t *)context)->uc_mcontext;
    registers->gregs[REG_RIP] += 2;
    registers->gregs[REG_RAX] = 77;
    registers->fpregs->_xmm[3].element[0] += 1;
}

#else
#define INVALID "fmov d3, %2; udf 1; mov %0, x9; fmov %1, d3" : "=r"(general), "=r"(vector) : "r"(40L) : "v3", "x9"
#define BREAKPOINT "brk 0"
#define PRIVILEGED "mrs xzr, sctlr_el1"

static void *record(mcontext_t *registers, unsigned magic) {
    struct _aarch64_ctx *next = (void *)registers->__reserved;
    while (next->magic != magic) next = (void *)next + next->size;
    return next;
}

static int is_write(mcontext_t *registers) { return ((struct esr_context *)record(registers, ESR_MAGIC))->esr & 64; }

static void skip(int signal, siginfo_t *info, void *context) {
    mcontext_t *registers = &((ucontext_t *)context)->uc_mcontext;
    registers->pc += 4;
    registers->regs[9] = 77;
    ((struct fpsimd_context *)record(registers, FPSIMD_MAGIC))->vregs[3] += 1;
}
#endif

static char alternate[1 << 16], *page;
static sigjmp_buf back;
static int ends[2];

static void on(int signal, int flags, void (*handler)(int, siginfo_t *, void *)) {
    struct sigaction action = {.sa_sigaction = handler, .sa_flags = SA_SIGINFO | flags};
    sigaction(signal, &action, 0);
}

static void describe(int signal, siginfo_t *info, void *context) {
    stack_t stack;
    sigaltstack(0, &stack);
    SEE(signal * 1000 + info->si_code);
    SEE(stack.ss_flags);
    SEE((size_t)((char *)&stack - alternate) < sizeof alternate);
    SEE((long)__builtin_frame_address(0) % 16);
    SEE(fegetround());
    if (signal == SIGUSR1) raise(SIGUSR2);
}

static void unprotect(int signal, siginfo_t *info, void *context) {
    SEE(info->si_code);
    SEE((char *)info->si_addr - page);
    SEE(is_write(&((ucontext_t *)context)->uc_mcontext));
    mprotect(page, 4096, PROT_READ | PROT_WRITE);
}

static void leave(int signal, siginfo_t *info, void *context) { siglongjmp(back, signal); }
static void feed(int signal, siginfo_t *info, void *context) { write(ends[1], "x", 1); }
static int recurse(volatile char *last) {
    volatile char frame[4096];
    frame[0] = *last;
    return recurse(frame) + frame[0];
}

int main(void) {
    setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    setrlimit(RLIMIT_STACK, &(struct rlimit){8 << 20, 8 << 20});
    sigaltstack(&(stack_t){.ss_sp = alternate, .ss_size = sizeof alternate}, 0);
    on(SIGUSR1, SA_ONSTACK, describe);
    on(SIGUSR2, 0, describe);
    fesetround(FE_UPWARD);
    raise(SIGUSR1);
    raise(SIGUSR2);
    SEE(fegetround());

    page = mmap(0, 4096, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    on(SIGSEGV, 0, unprotect);
    page[5] = 1;
    SEE(page[5]);

    long general, vector;
    on(SIGILL, 0, skip);
    asm volatile(INVALID);
    SEE(general * 100 + vector);

    volatile int zero = 0, seven = 7, caught;
    on(SIGFPE, 0, leave);
    on(SIGTRAP, 0, leave);
    on(SIGILL, 0, leave);
    on(SIGSEGV, SA_ONSTACK, leave);
    if (!(caught = sigsetjmp(back, 1))) zero = seven / zero;
    SEE(caught);
    if (!(caught = sigsetjmp(back, 1))) asm volatile(BREAKPOINT);
    SEE(caught);
    if (!(caught = sigsetjmp(back, 1))) asm volatile(PRIVILEGED);
    SEE(caught);
    if (!(caught = sigsetjmp(back, 1))) recurse(page);
    SEE(caught);

    // Without an alternate stack, the handler of an overflow has no room.
    pid_t child = fork();
    if (!child) on(SIGSEGV, 0, leave), recurse(page);
    SEE(status_of(child));

    pipe(ends);
    on(SIGALRM, SA_RESTART, feed);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 5000}, 0);
    SEE(read(ends[0], page, 1));
}
