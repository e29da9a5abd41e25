#include "see.h"
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>

static int ready(int descriptor) {
    struct pollfd watch = {descriptor, POLLIN | POLLOUT};
    poll(&watch, 1, 0);
    return watch.revents;
}

static void ignore(int signal) {}

static void see_signals(sigset_t *set, int descriptor) {
    for (siginfo_t info; sigtimedwait(set, &info, &(struct timespec){0}) > 0;)
        printf("signal %d, code %d, %d\n", info.si_signo, info.si_code, info.si_fd == descriptor);
    puts("no further signal");
}

// Prints the order in which an exit closes three pipes.
static void see_order_of_closing(void) {
    int watched = epoll_create1(0), ends[3][2];
    struct epoll_event events[3];
    for (int nth = 0; nth < 3; nth++) {
        pipe(ends[nth]);
        epoll_ctl(watched, EPOLL_CTL_ADD, ends[nth][0], &(struct epoll_event){EPOLLIN, {.u32 = nth}});
    }
    pid_t child = CHILD(pause());
    for (int nth = 0; nth < 3; nth++) close(ends[nth][1]);
    kill(child, SIGKILL), status_of(child);
    SEE(epoll_wait(watched, events, 3, 0));
    for (int nth = 0; nth < 3; nth++) SEE(events[nth].data.u32), close(ends[nth][0]);
    close(watched);
}

int main(void) {
    see_order_of_closing();
    struct stat named, opened;
    SEE(mkfifo("pipe", 0600));
    SEE(open("pipe", O_WRONLY | O_NONBLOCK));
    int reader = open("pipe", O_RDONLY | O_NONBLOCK);
    SEE(ready(reader));
    see_read(reader);
    int first = open("pipe", O_WRONLY | O_CREAT | O_TRUNC, 0600), second = open("pipe", O_WRONLY);
    see_read(reader);
    stat("pipe", &named), fstat(first, &opened);
    SEE(opened.st_mode + (named.st_ino == opened.st_ino));
    write(first, "one", 3), write(second, "two", 3), close(first);
    SEE(ready(reader));
    see_read(reader);
    write(second, "lost", 4), close(second);
    SEE(ready(reader));
    close(reader);

    // Each side waits for the other, even if that is gone again.
    for (int delay = 0; delay <= 10000; delay += 10000) {
        pid_t child = CHILD(usleep(delay); write(open("pipe", O_WRONLY), "hello", 5));
        usleep(10000 - delay);
        reader = open("pipe", O_RDONLY);
        see_read(reader), see_read(reader), close(reader);
        SEE(status_of(child));
    }
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = ignore}, 0);
    ualarm(5000, 5000);
    reader = open("pipe", O_RDONLY);
    ualarm(0, 0);
    SEE(reader);
    SEE(open("pipe", O_WRONLY | O_NONBLOCK));

    static char data[300000];
    int both = open("pipe", O_RDWR | O_NONBLOCK), ends[2];
    unlink("pipe"), pipe(ends);
    SEE(fstat(both, &opened) + opened.st_nlink);
    SEE(vmsplice(both, &(struct iovec){"copied", 6}, 1, 0));
    SEE(tee(both, ends[1], 4, 0));
    see_read(both), see_read(ends[0]);
    SEE(fcntl(both, F_SETPIPE_SZ, 200000));
    SEE(write(both, data, sizeof data));
    SEE(fcntl(both, F_SETPIPE_SZ, 1));

    sigset_t set;
    sigemptyset(&set), sigaddset(&set, SIGIO), sigaddset(&set, SIGUSR1);
    sigprocmask(SIG_BLOCK, &set, 0);
    for (int is_socket = 0; is_socket < 2; is_socket++) {
        if (is_socket) socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
        SEE(ioctl(ends[0], FIOASYNC, &(int){1}) + fcntl(ends[0], F_SETOWN, getpid()));
        SEE((fcntl(ends[0], F_GETFL) & O_ASYNC) + (fcntl(ends[0], F_GETOWN) == getpid()));
        write(ends[1], "x", 1), see_signals(&set, ends[0]), see_read(ends[0]);
        fcntl(ends[0], F_SETSIG, SIGUSR1);
        write(ends[1], "y", 1), see_signals(&set, ends[0]), see_read(ends[0]);
    }
    // Room raises a signal only after a write has lacked it.
    write(ends[0], "z", 1), see_read(ends[1]), see_signals(&set, ends[0]);
    while (write(ends[0], data, sizeof data) > 0) {}
    while (read(ends[1], data, sizeof data) > 0) {}
    see_signals(&set, ends[0]);
    fcntl(ends[0], F_SETSIG, SIGTERM);
    SEE(status_of(CHILD(fcntl(ends[0], F_SETOWN, getpid()); write(ends[1], "x", 1))));
}
