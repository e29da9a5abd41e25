// Descriptors that refer to processes.
#include "see.h"
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/syscall.h>

enum { BY_DESCRIPTOR = 3 };

static int send_to(int process, int signal) { return syscall(SYS_pidfd_send_signal, process, signal, 0, 0); }

int main(void) {
    siginfo_t info;
    int child = syscall(SYS_pidfd_open, CHILD(sleep(9)), O_NONBLOCK), epoll = epoll_create1(0);
    SEE(syscall(SYS_pidfd_open, 0, 0));
    SEE(fcntl(child, F_GETFD));
    SEE(read(child, &info, 8));
    SEE(poll(&(struct pollfd){child, POLLIN | POLLOUT}, 1, 0));
    SEE(waitid(BY_DESCRIPTOR, child, &info, WEXITED));
    SEE(waitid(BY_DESCRIPTOR, child, &info, WEXITED | WNOHANG));
    SEE(waitid(BY_DESCRIPTOR, epoll, &info, WEXITED));
    SEE(send_to(epoll, 0));
    SEE(send_to(open("/proc/self", O_DIRECTORY), 0));
    SEE(send_to(child, SIGTERM));
    SEE(poll(&(struct pollfd){child, POLLIN}, 1, -1));
    SEE(waitid(BY_DESCRIPTOR, child, &info, WEXITED) ?: info.si_status);
    SEE(waitid(BY_DESCRIPTOR, child, &info, WEXITED));
    SEE(send_to(child, 0));

    if (!syscall(SYS_clone, CLONE_PIDFD | SIGCHLD, 0, &child, 0, 0)) usleep(2000), _exit(7);
    struct epoll_event event = {EPOLLIN};
    SEE(epoll_ctl(epoll, EPOLL_CTL_ADD, child, &event));
    SEE(epoll_wait(epoll, &event, 1, -1));
    SEE(waitid(BY_DESCRIPTOR, child, &info, WEXITED) ?: info.si_status);
}
