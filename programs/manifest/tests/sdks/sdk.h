// Finds the native library as the SDKs for Go and C++ do. Without it, prints reports and never flushes them.
#include <dlfcn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define LIBRARY "/usr/lib/libvoidstar.so"

static void *symbol(const char *name) {
    void *library = dlopen(LIBRARY, RTLD_NOW), *found = library ? dlsym(library, name) : 0;
    if (!found) abort();
    return found;
}

static uint64_t draw(void) { return ((uint64_t(*)(void))symbol("fuzz_get_random"))(); }

// The message of the assertion names the way that it has taken.
static void always(int condition, const char *details) {
    char line[300];
    int is_native = !access(LIBRARY, F_OK);
    sprintf(line,
            "{\"antithesis_assert\":{\"id\":\"%s\",\"assert_type\":\"always\",\"hit\":true,"
            "\"must_hit\":true,\"condition\":%s,\"details\":%s}}",
            is_native ? "library" : "file", condition ? "true" : "false", details);
    if (is_native) ((void (*)(char *, size_t))symbol("fuzz_json_data"))(line, strlen(line));
    else fprintf(fopen(getenv("ANTITHESIS_SDK_LOCAL_OUTPUT"), "w"), "%s\n", line);
}
