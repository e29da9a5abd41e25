// The hop limit and the traffic class of datagrams.
#include "see.h"
#include <netinet/in.h>

static int own, level;

// Sends a datagram to the socket itself, with a control message unless its type is 0. Prints those that arrive.
static void echo(int type, int value) {
    union { struct cmsghdr head; char bytes[64]; } control = {{CMSG_LEN(sizeof value), level, type}};
    memcpy(CMSG_DATA(&control.head), &value, sizeof value);
    struct msghdr message = {.msg_control = &control, .msg_controllen = type ? CMSG_SPACE(sizeof value) : 0};
    long sent = type ? sendmsg(own, &message, 0) : write(own, "x", 1);
    SEE(sent);
    message.msg_controllen = sizeof control;
    if (sent < 0 || recvmsg(own, &message, 0) < 0) return;
    for (struct cmsghdr *head = CMSG_FIRSTHDR(&message); head; head = CMSG_NXTHDR(&message, head)) SEE(*CMSG_DATA(head));
}

static void set(int option, int value) { SEE(setsockopt(own, level, option, &value, sizeof value)); }

int main(void) {
    struct sockaddr_in address = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    socklen_t length = sizeof address;
    own = socket(AF_INET, SOCK_DGRAM, 0), level = IPPROTO_IP;
    SEE(bind(own, &address, length) || getsockname(own, &address, &length) || connect(own, &address, length));
    set(IP_RECVTTL, 1), set(IP_RECVTOS, 1), set(IP_TTL, 255), set(IP_TOS, 16);
    echo(0, 0);
    int values[] = {-1, 0, 2, 64, 256};
    for (int nth = 0; nth < 5; nth++) echo(IP_TTL, values[nth]), echo(IP_TOS, values[nth]);
}
