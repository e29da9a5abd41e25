// Single-steps itself by the trap flag of x86-64, and prints the address of each step.
#include "see.h"
#include <signal.h>
#include <ucontext.h>

enum { TRAP_FLAG = 0x100 };

// Makes a system call, and an instruction that the simulator emulates.
void work(void);
asm(".text; .p2align 6; work: .cfi_startproc; mov $39, %eax; syscall; nop; rdtsc; nop; ret; .cfi_endproc;"
    ".p2align 6; .cfi_startproc; ret; .cfi_endproc");

static volatile long steps[100], count, left, wrong;

static void begin(int signal, siginfo_t *info, void *context) {
    ((ucontext_t *)context)->uc_mcontext.gregs[REG_EFL] |= TRAP_FLAG;
}

static void step(int signal, siginfo_t *info, void *context) {
    greg_t *registers = ((ucontext_t *)context)->uc_mcontext.gregs;
    wrong += info->si_code != TRAP_TRACE || info->si_addr != (void *)registers[REG_RIP] || registers[REG_TRAPNO] != 1;
    wrong += __builtin_ia32_readeflags_u64() & TRAP_FLAG;
    steps[count++] = registers[REG_RIP] - (long)work;
    if (--left == 0) registers[REG_EFL] &= ~TRAP_FLAG;
}

static void step_through_work(void) {
    count = 0, left = 7;
    asm volatile("pushf; orq $0x100, (%%rsp); popf; call work" ::: "rax", "rcx", "rdx", "r11", "cc", "memory");
    for (int nth = 0; nth < count; nth++) SEE(steps[nth]);
}

int main(void) {
    sigaction(SIGUSR1, &(struct sigaction){.sa_sigaction = begin, .sa_flags = SA_SIGINFO}, 0);
    sigaction(SIGTRAP, &(struct sigaction){.sa_sigaction = step, .sa_flags = SA_SIGINFO}, 0);
    left = 3;
    raise(SIGUSR1);
    SEE(count);

    step_through_work();
    // The simulator replaces a frequent call by a jump.
    for (int nth = 0; nth < 1000; nth++) work();
    step_through_work();
    SEE(wrong);
    SEE(status_of(CHILD(signal(SIGTRAP, SIG_DFL), raise(SIGUSR1))));
}
