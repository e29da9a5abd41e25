#include "see.h"
#include <fcntl.h>
#include <pty.h>
#include <signal.h>
#include <utmp.h>

static int master, slave;

static void type(const char *keys) { write(master, keys, strlen(keys)); }

// Prints all output of the terminal up to a full stop. Linux may deliver it in parts.
static void see_screen(void) {
    for (char byte; read(master, &byte, 1) == 1 && byte != '.';) printf(byte < ' ' ? "\\%d " : "%c", byte);
    SEE(0);
}

static pid_t start_session(void) {
    openpty(&master, &slave, 0, 0, 0);
    pid_t child = CHILD(
        signal(SIGINT, SIG_DFL), signal(SIGHUP, SIG_DFL), signal(SIGWINCH, _exit);
        close(master), login_tty(slave);
        dprintf(open("/dev/tty", O_RDWR), "%d %d.", tcgetpgrp(0) == getpid(), tcgetsid(0) == getpid());
        for (;;) pause());
    close(slave), see_screen();
    return child;
}

int main(void) {
    char name[100];
    struct termios modes;
    SEE(status_of(CHILD(setsid(); SEE(open("/dev/tty", O_RDWR)))));
    SEE(open(ptsname(posix_openpt(O_RDWR)), O_RDWR));
    SEE(openpty(&master, &slave, name, 0, 0));
    SEE(isatty(master) + isatty(slave) + strcmp(name, ttyname(slave)));
    SEE(tcgetpgrp(slave));
    tcgetattr(slave, &modes);
    printf("%x %x %x\n", modes.c_iflag, modes.c_oflag, modes.c_lflag);
    type("onx\177e\rgone\025two words\027\001\nend\004\004");
    for (int line = 0; line < 4; line++) see_read(slave);
    write(slave, "out\n.", 5), see_screen();

    cfmakeraw(&modes), tcsetattr(slave, TCSANOW, &modes);
    type("\003"), see_read(slave);
    write(slave, "raw\n.", 5), see_screen();
    modes.c_cc[VMIN] = 0, modes.c_cc[VTIME] = 1, tcsetattr(slave, TCSANOW, &modes);
    see_read(slave);
    close(master), see_read(slave);
    SEE(write(slave, "x", 1));

    pid_t child = start_session();
    type("\003");
    SEE(status_of(child));
    child = start_session();
    ioctl(master, TIOCSWINSZ, &(struct winsize){24, 80});
    SEE(status_of(child));
    see_read(master);
    child = start_session();
    close(master);
    SEE(status_of(child));
}
