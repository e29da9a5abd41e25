// Calls that are frequent enough to become jumps. An argument selects a case that only a node runs.
#include <setjmp.h>
#include <signal.h>
#include <sys/syscall.h>
#include <sys/time.h>

#include "see.h"

long call(long first, void *second, long third, long number);
// Returns the bits that a call changes in a vector register, the flags and the rounding.
long changes(long value);
extern const unsigned char in_call[], in_changes[], __ehdr_start[];
#ifdef __x86_64__
// Also those in the red zone, and the unexpected ones of RCX and R11.
__asm__(".intel_syntax noprefix; .text; .p2align 8\n"
        "call: .cfi_startproc; mov rax, rcx; in_call: syscall; ret; .cfi_endproc; .p2align 4\n"
        "changes: .cfi_startproc\n"
        "mov dword ptr [rsp - 16], 0x7f80; ldmxcsr [rsp - 16]; std; stc; pushfq; pop rdx\n"
        "mov [rsp - 8], rdi; movq xmm0, rdi; mov eax, 110\n"
        "in_changes: syscall; 2: mov rsi, [rsp - 8]; pushfq; pop rax; cld\n"
        "xor rax, rdx; xor r11, rdx; or rax, r11; xor rsi, rdi; or rax, rsi\n"
        "movq rsi, xmm0; xor rsi, rdi; or rax, rsi; lea rsi, [rip + 2b]; xor rsi, rcx; or rax, rsi\n"
        "stmxcsr [rsp - 16]; mov esi, [rsp - 16]; xor esi, 0x7f80; or rax, rsi\n"
        "mov dword ptr [rsp - 16], 0x1f80; ldmxcsr [rsp - 16]\n"
        "ret; .fill 5, 1, 0xcc; .cfi_endproc; .p2align 4; .att_syntax");
#else
__asm__(".text; call: mov x8, x3; in_call: svc 0; ret\n"
        "changes: mov x9, x0; fmov d0, x0; mov x10, 0x400000; msr fpcr, x10; cmp x0, 700; mrs x11, nzcv; mov x8, 173\n"
        "in_changes: svc 0; mrs x0, nzcv; eor x0, x0, x11; fmov x1, d0; eor x1, x1, x9; orr x0, x0, x1\n"
        "mrs x1, fpcr; eor x1, x1, x10; orr x0, x0, x1; msr fpcr, xzr; ret");
#endif

static int ends[2];

static void on_alarm(int signal) { write(ends[1], &signal, 1); }

static long repeat(int count) {
    long changed = 0;
    while (count--) changed |= changes(count) | (call(-1, 0, 0, SYS_close) != -EBADF);
    return changed;
}

static sigjmp_buf after_fault;

static void on_fault(int signal, siginfo_t *info, void *context) { siglongjmp(after_fault, info->si_code); }

// Returns the number of pages around an address at which a read or a write does not fault for lack of a mapping.
static int mapped_around(char *address) {
    static volatile int count, access;
    sigaction(SIGSEGV, &(struct sigaction){.sa_sigaction = on_fault, .sa_flags = SA_SIGINFO}, 0);
    for (count = access = 0; access < 128; access++) {
        volatile char *byte = address - 4096L * (access / 2);
        switch (sigsetjmp(after_fault, 1)) {
        case SEGV_MAPERR: continue;
        case 0: access % 2 ? *byte = ~0 : *byte;
        }
        count++;
    }
    return count;
}

int main(int count, char **words) {
    SEE(repeat(1500));
    switch (count > 1 ? *words[1] : 0) {
    case 'j': return in_call[0] == 0x0f || in_changes[0] == 0x0f;
    case 'l': return repeat(20000);
    case 's': return sleep(1);
    case 'w':
        for (int nth = 2; nth < count; nth++) SEE(mapped_around((char *)strtoul(words[nth], 0, 10)));
        return repeat(500);
    case 'm': {
        char *page = (char *)strtoul(words[2], 0, 10);
        memset(mmap(page, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0), 7, 4096);
        return repeat(500) || page[0] != 7 || memcmp(page, page + 1, 4095);
    }
    }

    char byte;
    pipe(ends);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = on_alarm, .sa_flags = SA_RESTART}, 0);
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 1000}, 0);
    SEE(call(ends[0], &byte, 1, SYS_read));

    // Busy processes take turns, and new ones get the channels of the old.
    for (int round = 0; round < 4; round++) {
        int back[2], turns = 300;
        pipe(back);
        pid_t child = CHILD(while (turns--) read(ends[0], &byte, 1), write(back[1], &byte, 1); _exit(!!repeat(9)));
        while (turns--) write(ends[1], &byte, 1), read(back[0], &byte, 1);
        SEE(status_of(child));
    }

    // The page below the executable is free on Linux, and has the trampolines in a node.
    SEE(munmap((void *)((long)__ehdr_start - 4096), 4096));
    SEE(repeat(100));
}
