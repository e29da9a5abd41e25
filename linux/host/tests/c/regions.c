// Describes the lines of /proc/PID/maps and smaps around known addresses.
#include "see.h"
#include <fcntl.h>
#include <signal.h>
#include <sys/auxv.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#define LINE(file, address) describe(#address, file, address)

static int data = 1;

static void describe(const char *text, const char *file, const void *address) {
    char line[600], rights[5], path[500];
    unsigned long start, end, last = 0, offset, inode;
    unsigned major, minor;
    FILE *maps = fopen(file, "r");
    printf("%s:", text);
    while (fgets(line, sizeof line, maps)) {
        *path = 0;
        if (sscanf(line, "%lx-%lx %4s %lx %x:%x %lu %499s", &start, &end, rights, &offset, &major, &minor, &inode, path) < 7) continue;
        if (start < last || end <= start) printf(" out of order");
        last = end;
        if ((unsigned long)address < start || end <= (unsigned long)address) continue;
        printf(" %s %s", rights, basename(path));
        struct stat status;
        if (stat(path, &status) == 0 && S_ISREG(status.st_mode)) {
            int is_same = status.st_ino == inode && status.st_dev == makedev(major, minor);
            printf(" at %lx in column %ld, %d", offset + ((unsigned long)address - start), strchr(line, '/') - line, is_same);
        }
    }
    fclose(maps);
    puts("");
    fflush(stdout);
}

int main(void) {
    int local, file = open("mapped", O_CREAT | O_RDWR, 0600);
    ftruncate(file, 4 * 4096);
    char *pages = map(5 * 4096, MAP_PRIVATE), *shared = map(4096, MAP_SHARED), *heap = sbrk(4096);
    mmap(pages + 4096, 4096, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_FIXED, file, 8192);
    mmap(pages + 2 * 4096, 4096, PROT_READ, MAP_SHARED | MAP_FIXED, file, 4096);
    mprotect(pages + 3 * 4096, 4096, PROT_NONE);
    const char *files[] = {"/proc/self/maps", "/proc/thread-self/smaps"};
    for (int nth = 0; nth < 2; nth++) {
        LINE(files[nth], main), LINE(files[nth], &data), LINE(files[nth], stdout), LINE(files[nth], &local);
        LINE(files[nth], heap), LINE(files[nth], shared), LINE(files[nth], (void *)getauxval(AT_SYSINFO_EHDR));
        LINE(files[nth], (void *)getauxval(AT_BASE));
        for (int page = 0; page < 5; page++) LINE(files[nth], pages + page * 4096);
    }

    pid_t child = CHILD(munmap(pages + 4096, 4096), raise(SIGSTOP));
    waitpid(child, 0, WUNTRACED);
    char of_child[50];
    sprintf(of_child, "/proc/%d/maps", child);
    LINE(of_child, pages + 4096), LINE(of_child, pages + 2 * 4096), LINE(*files, pages + 4096);
    kill(child, SIGKILL);
}
