// Prints values that differ between runs on Linux.
#include "see.h"
#include <cpuid.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <time.h>
#include <x86intrin.h>

static void *address_of_stack(void *unused) { return __builtin_frame_address(0); }

int main(int count, char **arguments) {
    pthread_t thread;
    void *stack;
    pthread_create(&thread, 0, address_of_stack, 0);
    pthread_join(thread, &stack);
    printf("addresses %p %p %p %p %p\n", main, printf, malloc(1), arguments, stack);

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
