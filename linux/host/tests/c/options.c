#include "see.h"
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>

static int get(int socket, int level, int name) {
    int value = -2;
    return getsockopt(socket, level, name, &value, &(socklen_t){4}) ?: value;
}

static int set(int socket, int level, int name, int value) {
    return setsockopt(socket, level, name, &value, 4) ?: get(socket, level, name);
}

static int has_text(const char *path, const char *text) {
    char line[500];
    for (FILE *file = fopen(path, "r"); fgets(line, sizeof line, file);)
        if (strstr(line, text)) return 1;
    return 0;
}

static void *idle(void *unused) { for (;;) pause(); }

int main(void) {
    int tcp = socket(AF_INET, SOCK_STREAM, 0), udp = socket(AF_INET, SOCK_DGRAM, 0);
    int hints[][3] = {
        {udp, SOL_IP, IP_FREEBIND}, {udp, SOL_IP, IP_RECVTTL}, {udp, SOL_IP, IP_MULTICAST_TTL},
        {udp, SOL_IP, IP_MULTICAST_LOOP}, {udp, SOL_IP, IP_MINTTL}, {udp, SOL_SOCKET, SO_RCVLOWAT},
        {udp, SOL_SOCKET, SO_INCOMING_CPU}, {udp, SOL_SOCKET, SO_TYPE}, {tcp, SOL_TCP, TCP_INQ}, {tcp, SOL_TCP, 999},
    };
    for (int nth = 0; nth < sizeof hints / sizeof *hints; nth++) {
        SEE(get(hints[nth][0], hints[nth][1], hints[nth][2]));
        SEE(set(hints[nth][0], hints[nth][1], hints[nth][2], 1));
    }
    SEE(get(tcp, SOL_IP, IP_OPTIONS) + get(tcp, SOL_SOCKET, SO_BINDTODEVICE));
    SEE(set(udp, SOL_IP, IP_MULTICAST_TTL, 256));
    SEE(setsockopt(tcp, SOL_TCP, TCP_CONGESTION, "reno", 4) ?: get(tcp, SOL_TCP, TCP_CONGESTION));
    SEE(ioctl(tcp, TCSETS, 0));
    SEE(fcntl(tcp, 999));
    SEE(prctl(999));

    char text[100] = "";
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    bind(listener, &address, sizeof address), listen(listener, 1);
    getsockname(listener, &address, &(socklen_t){sizeof address});
    sprintf(text, "0100007F:%04X 00000000:0000 0A", ntohs(address.sin_port));
    SEE(has_text("/proc/net/tcp", text));
    connect(tcp, &address, sizeof address);
    int peer = accept(listener, 0, 0);
    write(peer, "0123456789", 10);
    SEE(recv(tcp, 0, 2, MSG_TRUNC));
    long control[4] = {0};
    SEE(recvmsg(tcp, &(struct msghdr){0, 0, &(struct iovec){text, 3}, 1, control, sizeof control}, 0));
    SEE(control[2] + 100 * text[0]);
    SEE(connect(tcp, &(struct sockaddr){AF_UNSPEC}, sizeof address));
    see_read(peer);

    SEE(syscall(SYS_ioprio_set, 1, 0, 3 << 13) ?: syscall(SYS_ioprio_get, 1, 0));
    SEE(status_of(CHILD(if (setsid() > 0) SEE(setpriority(PRIO_PGRP, 0, 19) ?: getpriority(PRIO_PROCESS, 0)))));
    pthread_t thread;
    pthread_create(&thread, 0, idle, 0);
    SEE(pthread_setname_np(thread, "worker") ?: pthread_getname_np(thread, text, 16) ?: strcmp(text, "worker"));
    SEE(write(creat("/proc/self/oom_score_adj", 0), "1000\n", 5));
    SEE(has_text("/proc/self/oom_score_adj", "1000"));
    SEE(read(open("/proc/sys/kernel/random/uuid", O_RDONLY), text, 99));
    text[36] = 0;
    SEE(has_text("/proc/sys/kernel/random/uuid", text));
    dup2(creat("file", 0600), 30), write(30, "abc", 3);
    SEE(has_text("/proc/self/fdinfo/30", "pos:\t3"));
    mkdir("empty", 0700);
#ifdef SYS_getdents
    SEE(syscall(SYS_getdents, open("empty", O_RDONLY), text, sizeof text));
#endif
    SEE(text[18] + 1000 * text[23]);
}
