// The folders of threads and zombies in /proc.
#include "see.h"
#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>

static long links_of_tasks(int process) {
    struct stat status;
    return fstatat(process, "task/", &status, 0) ?: (long)status.st_nlink;
}

static void *idle(void *nothing) { return pause(), nothing; }

int main(void) {
    char text[100];
    pid_t child = CHILD();
    waitid(P_PID, child, &(siginfo_t){0}, WEXITED | WNOWAIT);
    sprintf(text, "/proc/%d", child);
    int zombie = open(text, O_DIRECTORY), own = open("/proc/self", O_DIRECTORY);
    see_read(openat(zombie, "cmdline", O_RDONLY));
    see_read(openat(zombie, "maps", O_RDONLY));
    see_read(openat(zombie, "statm", O_RDONLY));
    SEE(readlinkat(zombie, "exe", text, sizeof text) > 0);
    SEE(links_of_tasks(zombie));

    SEE(links_of_tasks(own));
    pthread_create(&(pthread_t){0}, 0, idle, 0);
    SEE(links_of_tasks(own));
}
