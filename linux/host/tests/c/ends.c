// Ends in the way that its argument names.
#include "see.h"
#include <netinet/udp.h>
#include <sched.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>

void stand_still(void) { for (;;) {} }
void count_for_ever(void) { for (volatile long count = 0;; count++) {} }
static volatile int never;
void wait_for_ever(void) { for (volatile long count = 0; !never; count++) {} }

int main(int count, char **arguments) {
    const char *way = arguments[1];
    if (!strcmp(way, "abort")) abort();
    if (!strcmp(way, "fault")) *(volatile int *)8 = 0;
    if (!strcmp(way, "cork")) return setsockopt(socket(AF_INET, SOCK_DGRAM, 0), SOL_UDP, UDP_CORK, &count, 4) ? errno : 0;
    if (!strcmp(way, "clone")) return syscall(SYS_clone, CLONE_FILES | SIGCHLD, 0, 0, 0, 0) < 0 ? errno : 0;
    if (!strcmp(way, "stand beside")) fork() ? stand_still() : (void)pause();
    if (!strcmp(way, "stand")) stand_still();
    if (!strcmp(way, "count")) count_for_ever();
    if (!strcmp(way, "wait beside")) map(1, MAP_SHARED), fork() ? wait_for_ever() : (void)pause();
    if (!strcmp(way, "wait")) map(1, MAP_SHARED), wait_for_ever();
    if (!strcmp(way, "clock")) for (time_t start = time(0); time(0) == start;) {}
    return 3;
}
