// Compares /proc/cpuinfo with the features that the processor reports.
#include "see.h"

static char text[8192];

#ifdef __x86_64__
#include <cpuid.h>
#define HAS(feature) __builtin_cpu_supports(feature)
#else
#include <sys/auxv.h>
#define HAS(feature) (getauxval(AT_HWCAP) & HWCAP_##feature)
#endif
#define AGREES(flag, feature) SEE(!strstr(text, " " flag " ") == !HAS(feature))

int main(void) {
    fread(text, 1, sizeof text - 1, fopen("/proc/cpuinfo", "r"));
    for (char *end; (end = strchr(text, '\n'));) *end = ' ';
#ifdef __x86_64__
    AGREES("sse2", "sse2"), AGREES("pni", "sse3"), AGREES("ssse3", "ssse3"), AGREES("sse4_1", "sse4.1");
    AGREES("sse4_2", "sse4.2"), AGREES("popcnt", "popcnt"), AGREES("aes", "aes"), AGREES("pclmulqdq", "pclmul");
    AGREES("avx", "avx"), AGREES("avx2", "avx2"), AGREES("fma", "fma"), AGREES("bmi1", "bmi"), AGREES("bmi2", "bmi2");
    AGREES("avx512f", "avx512f");
    unsigned brand[5] = {0};
    __cpuid(0x80000002, brand[0], brand[1], brand[2], brand[3]);
    SEE(!strstr(text, strtok((char *)brand, " ") ?: ""));
#else
    AGREES("fp", FP), AGREES("asimd", ASIMD), AGREES("aes", AES), AGREES("sha2", SHA2), AGREES("crc32", CRC32);
    AGREES("atomics", ATOMICS), AGREES("cpuid", CPUID), AGREES("sve", SVE), AGREES("paca", PACA);
    unsigned long features, model;
    asm("mrs %0, id_aa64isar0_el1; mrs %1, midr_el1" : "=r"(features), "=r"(model));
    SEE(!(features >> 20 & 15) == !HAS(ATOMICS));
    SEE(strtol(strstr(text, "CPU part\t:") + 10, 0, 16) == (model >> 4 & 0xfff));
#endif
}
