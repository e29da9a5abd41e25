#include "see.h"
#include <sys/uio.h>

enum { PAGE = 4096, PRIVATE = MAP_PRIVATE | MAP_ANONYMOUS };

int main(void) {
    SEE(mmap(0, 0, PROT_READ, PRIVATE, -1, 0));
    SEE(mmap(0, 1L << 60, PROT_READ, PRIVATE, -1, 0));
    char *pages = map(4 * PAGE, MAP_PRIVATE);
    memset(pages, 1, 4 * PAGE);
    SEE(mmap(pages, PAGE, PROT_READ, PRIVATE | MAP_FIXED_NOREPLACE, -1, 0));
    SEE(mmap(pages + 1, PAGE, PROT_READ, PRIVATE | MAP_FIXED, -1, 0));
    SEE(munmap(pages + 1, PAGE));
    SEE(munmap(pages + 2 * PAGE, 1));
    SEE(madvise(pages + 2 * PAGE, PAGE, MADV_DONTNEED));
    SEE(mprotect(pages + 2 * PAGE, PAGE, PROT_READ));
    SEE(madvise(pages + PAGE, PAGE, MADV_DONTNEED));
    SEE(pages[0] + pages[PAGE]);

    // Calls fail at addresses that the program could not use either.
    int ends[2];
    pipe(ends);
    SEE(write(ends[1], pages + 2 * PAGE, 1));
    SEE(access(pages + 2 * PAGE, F_OK));
    SEE(access(strcpy(pages + 2 * PAGE - 2, "/"), F_OK));
    mprotect(pages + 3 * PAGE, PAGE, PROT_READ);
    SEE(pipe((int *)(pages + 3 * PAGE)));
    SEE(pipe((int *)(pages + 2 * PAGE - 4)));

    // A call may have more buffers than come along with its trap.
    struct iovec parts[100];
    for (int index = 0; index < 100; index++) parts[index] = (struct iovec){&"0123456789"[index % 10], 1};
    SEE(writev(ends[1], parts, 100));
    SEE(read(ends[0], pages + PAGE, PAGE));
    puts(pages + PAGE);

    SEE(mremap(pages, 2 * PAGE, 3 * PAGE, 0) == pages);
    SEE(mremap(pages, 3 * PAGE, 5 * PAGE, 0));
    char *moved = mremap(pages, 3 * PAGE, 500 * PAGE, MREMAP_MAYMOVE);
    SEE(moved[0] + moved[PAGE] + moved[499 * PAGE]);
    SEE(mprotect(pages, PAGE, PROT_READ));
    SEE(mremap(moved, 500 * PAGE, PAGE, 0) == moved);
    SEE(mremap(moved, PAGE, PAGE, MREMAP_MAYMOVE | MREMAP_FIXED, pages) == pages);
    SEE(pages[0]);

    // An old size of 0 maps shared memory again, and no other.
    char *shared = map(PAGE, MAP_SHARED), *again = mremap(shared, 0, PAGE, MREMAP_MAYMOVE);
    shared[0] = 7;
    SEE(again != shared && again[0] == 7);
    SEE(mremap(pages, 0, PAGE, MREMAP_MAYMOVE));

    char *heap = sbrk(3 * PAGE);
    heap[2 * PAGE] = 1;
    sbrk(-3 * PAGE);
    SEE(sbrk(3 * PAGE) == heap);
    SEE(heap[2 * PAGE]);

#ifdef __x86_64__
    // mov eax, 39; syscall; ret
    memcpy(pages, "\xb8\x27\0\0\0\x0f\x05\xc3", 8);
#else
    // mov x8, 172; svc 0; ret
    memcpy(pages, (unsigned[]){0xd2801588, 0xd4000001, 0xd65f03c0}, 12);
    __builtin___clear_cache(pages, pages + 12);
#endif
    mprotect(pages, PAGE, PROT_READ | PROT_EXEC);
    SEE(((int (*)(void))pages)() == getpid());

    char *reserved = mmap(0, 1L << 40, PROT_NONE, PRIVATE | MAP_NORESERVE, -1, 0);
    SEE(mprotect(reserved + (1L << 39), PAGE, PROT_READ));
    SEE(reserved[1L << 39]);
}
