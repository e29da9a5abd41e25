#include "see.h"
#include <fcntl.h>
#include <linux/aio_abi.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>

static int descend(int kibibytes) {
    volatile char frame[1000];
    frame[0] = 0;
    return kibibytes ? descend(kibibytes - 1) + frame[0] : 0;
}

static void limit(int resource, long bytes) { setrlimit(resource, &(struct rlimit){bytes, bytes}); }

int main(int count, char **arguments) {
    if (count > 1) return descend(atoi(arguments[1]));
    aio_context_t context = 0;
    int file = open("file", O_RDWR | O_CREAT, 0600), counter = eventfd(0, 0);
    char text[8] = "";
    struct iocb requests[] = {
        {.aio_data = 1, .aio_lio_opcode = IOCB_CMD_PWRITE, .aio_fildes = file, .aio_buf = (long)"hello", .aio_nbytes = 5},
        {.aio_data = 2, .aio_fildes = file, .aio_buf = (long)text, .aio_nbytes = 7, .aio_offset = 1},
        {.aio_data = 3, .aio_lio_opcode = IOCB_CMD_FSYNC, .aio_fildes = file, .aio_flags = IOCB_FLAG_RESFD, .aio_resfd = counter},
        {.aio_fildes = 99},
    }, *list[] = {requests, requests + 1, requests + 2, requests + 3};
    struct io_event events[4];
    SEE(syscall(SYS_io_setup, 8, &context));
    SEE(syscall(SYS_io_submit, context, 4, list));
    SEE(syscall(SYS_io_submit, context, 1, list + 3));
    see_read(counter);
    SEE(syscall(SYS_io_getevents, context, 3, 4, events, 0));
    for (int nth = 0; nth < 3; nth++) printf("%lld: %lld, %s\n", events[nth].data, events[nth].res, text);
    SEE(syscall(SYS_io_getevents, context, 1, 4, events, &(struct timespec){0, 1000000}));
    SEE(syscall(SYS_io_destroy, context));
    SEE(syscall(SYS_io_destroy, context));

    limit(RLIMIT_CORE, 0);
    char *deep[] = {"deep", "12000", 0}, *shallow[] = {"shallow", "2000", 0};
    int self = open(arguments[0], O_RDONLY | O_CLOEXEC), script = creat("script", 0700);
    SEE(status_of(CHILD(limit(RLIMIT_STACK, 16 << 20); descend(12000))));
    SEE(status_of(CHILD(limit(RLIMIT_STACK, 16 << 20); _exit(fexecve(self, deep, environ)))));
    SEE(status_of(CHILD(limit(RLIMIT_STACK, 1 << 20); fexecve(self, shallow, environ))));
    dprintf(script, "#!/bin/sh\nexit 7\n"), close(script), symlink("script", "link");
    SEE(status_of(CHILD(syscall(SYS_execveat, open(".", O_PATH), "link", deep, environ, 0))));
    SEE(syscall(SYS_execveat, AT_FDCWD, "link", deep, environ, AT_SYMLINK_NOFOLLOW));
    SEE(fexecve(open("script", O_RDONLY | O_CLOEXEC), deep, environ));

    limit(RLIMIT_FSIZE, 8);
    SEE(write(file, "0123456789", 10));
    SEE(status_of(CHILD(signal(SIGXFSZ, SIG_DFL); write(file, "x", 1))));
    signal(SIGXFSZ, SIG_IGN);
    SEE(write(file, "x", 1));
    SEE(ftruncate(file, 9));
    SEE(ftruncate(file, 8));
}
