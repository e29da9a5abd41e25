// Prints values that differ between runs on Linux.
#include "see.h"
#include <pthread.h>
#include <sys/auxv.h>
#include <time.h>

#ifdef __x86_64__
#include <cpuid.h>
#include <x86intrin.h>

static void show_processor(void) {
    unsigned long long random, seed, core;
    unsigned char has_carry;
    asm volatile("rdrand %0; setc %1" : "=r"(random), "=q"(has_carry));
    asm volatile("rdseed %%r9d; mov %%r9, %0" : "=r"(seed) : : "r9");
    printf("random %lx %llx %llx\n", *(long *)getauxval(AT_RANDOM), random, seed);
    asm volatile("rdpid %0" : "=r"(core));
    printf("carry %d, high bits %lld, core %lld\n", has_carry, seed >> 32, core);

    unsigned a, b, c, d, brand[13] = {0};
    for (int part = 0; part < 12; part += 4)
        __cpuid(0x80000002 + part / 4, brand[part], brand[part + 1], brand[part + 2], brand[part + 3]);
    __cpuid(1, a, b, c, d);
    printf("%s, number %d, RDRAND %d\n", (char *)brand, b >> 24, !!(c & bit_RDRND));
    // The bytes of CPUID, inside another instruction.
    asm volatile("mov $0xa20fa20f, %0" : "=r"(a));
    printf("constant %x\n", a);

    unsigned long long first = __rdtsc();
    sleep(1);
    printf("%lld million ticks, time %ld\n", (__rdtscp(&a) - first + 1000) / 1000000, time(0));
}
#else
#define READ(name) ({ unsigned long value; asm volatile("mrs %0, " name : "=r"(value)); value; })

// It has no entry in `.eh_frame`, and a table with the bytes of `MRS` follows it.
long frequency(void);
extern const unsigned table[];
asm(".text; .globl frequency, table; frequency: mrs x0, cntfrq_el0; ret; table: .long 0xd53be040; .fill 8, 4, 0");

static void show_processor(void) {
    unsigned long random, has_failed, pointer;
    asm volatile("cmp xzr, xzr; mrs %0, s3_3_c2_c4_0; cset %1, eq" : "=r"(random), "=r"(has_failed) : : "cc");
    printf("random %lx %lx %lx\n", *(long *)getauxval(AT_RANDOM), random, READ("s3_3_c2_c4_1"));
    // PACIA1716.
    asm volatile("mov x17, 0x400000; mov x16, 0; hint 8; mov %0, x17" : "=r"(pointer) : : "x16", "x17");
    printf("failed %ld, signed %lx, model %lx\n", has_failed, pointer, READ("midr_el1"));
    printf("caches %lx, zeros %lx, RNDR %ld\n", READ("ctr_el0"), READ("dczid_el0"), READ("id_aa64isar0_el1") >> 60);
    printf("constant %x, frequency %ld\n", table[0], frequency());

    unsigned long first = READ("cntvct_el0");
    sleep(1);
    printf("%ld million ticks, time %ld\n", (READ("s3_3_c14_c0_6") - first + 1000) / 1000000, time(0));
}
#endif

static void *address_of_stack(void *unused) { return __builtin_frame_address(0); }

int main(int count, char **arguments) {
    pthread_t thread;
    void *stack;
    pthread_create(&thread, 0, address_of_stack, 0);
    pthread_join(thread, &stack);
    printf("addresses %p %p %p %p %p\n", main, printf, malloc(1), arguments, stack);
    show_processor();
}
