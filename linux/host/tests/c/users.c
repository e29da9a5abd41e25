// Starts as root. Touches only its own children, and files below its working folder.
#include <fcntl.h>
#include <grp.h>
#include <linux/capability.h>
#include <pthread.h>
#include <sys/auxv.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>

#include "see.h"

#define OF_CONTAINERS 0xa80425fbul
#define APART(...) status_of(CHILD(__VA_ARGS__))
#define AS(id, ...) APART(become(id); __VA_ARGS__)
// Prints 0 or the error.
#define TRY(expression) printf(" %d", (expression) == -1 ? errno : 0)

static struct __user_cap_header_struct header = {_LINUX_CAPABILITY_VERSION_3, 0};

static int set_capabilities(unsigned effective, unsigned permitted, unsigned inheritable) {
    return syscall(SYS_capset, &header, (unsigned[6]){effective, permitted, inheritable});
}

static void become(int id) {
    if (setgroups(1, &(gid_t){50}) || setgid(id) || setuid(id)) abort();
}

static char *credentials(void) {
    static char text[200];
    unsigned u[3], g[3], sets[6];
    getresuid(u, u + 1, u + 2), getresgid(g, g + 1, g + 2), syscall(SYS_capget, &header, sets);
    sprintf(text, "users %u %u %u %u, groups %u %u %u %u, capabilities %x %x %x", u[0], u[1], u[2], setfsuid(-1),
            g[0], g[1], g[2], setfsgid(-1), sets[0], sets[1], sets[2]);
    return text;
}

static void show(const char *path) {
    struct stat file = {0};
    lstat(path, &file);
    printf("%s: %o %d:%d\n", path, file.st_mode, file.st_uid, file.st_gid);
}

static void make(const char *path, int mode, int user, int group) {
    if (S_ISDIR(mode) ? mkdir(path, 0) : mknod(path, mode, 0)) abort();
    if (chown(path, user, group) || chmod(path, mode & 07777)) abort();
}

// Prints a hash of the results of random changes.
static void random_changes(unsigned seed) {
    unsigned hash = 0;
    for (int step = 0; step < 30; step++) {
        int ids[] = {-1, 0, 0, 1, 2}, a = ids[rand_r(&seed) % 5], b = ids[rand_r(&seed) % 5], c = ids[rand_r(&seed) % 5];
        int calls[] = {SYS_setuid, SYS_setgid, SYS_setreuid, SYS_setregid, SYS_setresuid, SYS_setresgid};
        hash += syscall(calls[rand_r(&seed) % 6], a, b, c) ? errno : 0;
        for (char *letter = credentials(); *letter; letter++) hash = hash * 31 + *letter;
    }
    printf(" %x", hash);
}

static void *sleeper(void *unused) {
    for (;;) pause();
    return unused;
}

static void ids(void) {
    for (int seed = 0; seed < 24; seed++) APART(random_changes(seed); if (seed % 8 == 7) puts(""));
    pthread_t thread;
    gid_t groups[2] = {9, 8};
    APART(pthread_create(&thread, 0, sleeper, 0); become(7); puts(credentials()); SEE(setgroups(0, 0)));
    APART(setgroups(2, groups); SEE(getgroups(1, groups)); SEE(getgroups(2, groups)); SEE(groups[0]));
    APART(setfsuid(7); puts(credentials()); setfsuid(0); puts(credentials()));
    APART(prctl(PR_SET_SECUREBITS, 12); setuid(7); puts(credentials()); SEE(prctl(PR_SET_SECUREBITS, 0)));
    AS(7, char line[4096]; FILE *status = fopen("/proc/self/status", "r");
       while (fgets(line, sizeof line, status)) if (strchr("UG", *line) ? line[1] != 'm' : !strncmp(line, "Cap", 3)) fputs(line, stdout));
}

static void try_file(void) {
    struct timespec times[2] = {{1, 0}, {1, 0}};
    TRY(open("d/f", O_RDONLY)), TRY(open("d/f", O_WRONLY)), TRY(open("d/f", O_PATH)), TRY(open("d/f", O_NOATIME));
    TRY(access("d/f", X_OK)), TRY(truncate("d/f", 0)), TRY(utimensat(AT_FDCWD, "d/f", 0, 0));
    TRY(utimensat(AT_FDCWD, "d/f", times, 0)), TRY(chmod("d/f", 0600)), TRY(chown("d/f", -1, 50));
    TRY(chown("d/f", -1, 51)), TRY(chown("d/f", 9, -1)), TRY(open("d", O_RDONLY)), TRY(creat("d/new", 0));
    TRY(mkdir("d/sub", 0)), TRY(rmdir("d/sub")), TRY(rename("d/new", "d/f")), TRY(unlink("d/f")), TRY(chdir("d"));
}

static void files(void) {
    int modes[][2] = {{0755, 0644}, {0700, 0666}, {0731, 0461}, {01777, 0606}, {0666, 0777}};
    int users[] = {0, 7, 8, 9};
    for (int nth = 0; nth < 20; nth++) {
        int *mode = modes[nth / 4], user = users[nth % 4];
        make("d", S_IFDIR | mode[0], 7, 8), make("d/f", mode[1], 7, 8);
        AS(user, printf("%o %o as %d:", mode[0], mode[1], user); try_file(); puts(""));
        unlink("d/f"), unlink("d/new"), rmdir("d");
    }
    make("team", S_IFDIR | 02777, 0, 60), make("team/fixed", S_IFDIR | 0755, 0, 0), make("pipe", S_IFIFO | 0600, 0, 0);
    AS(7, mkdir("team/d", 0777); creat("team/f", 0666); chmod("team/f", 02755); symlink("f", "team/l");
       SEE(rename("team/fixed", "team/d/fixed")); SEE(rename("team/fixed", "team/moved")); SEE(open("pipe", O_RDWR)));
    show("team/d"), show("team/f"), show("team/l");
    APART(seteuid(7); SEE(access("pipe", R_OK)); SEE(faccessat(AT_FDCWD, "pipe", R_OK, AT_EACCESS)));
    symlink("/f", "team/absolute");
    AS(7, SEE(chroot("team")));
    APART(SEE(chroot("team")); chdir("/../d"); puts(getcwd(0, 0)); show("../../f"); SEE(access("/absolute", F_OK)));
}

static void run(void) {
    SEE(execl("./copy", "copy", "again", NULL));
}

static void programs(const char *own) {
    int copy = creat("copy", 0700), from = open(own, O_RDONLY), kill = 1 << CAP_KILL;
    while (sendfile(copy, from, 0, 1 << 20) > 0) {}
    close(copy);
    AS(7, run());
    chmod("copy", 06755);
    AS(7, run());
    AS(7, prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); run());
    chown("copy", 8, 8), show("copy");
    APART(prctl(PR_CAPBSET_DROP, CAP_CHOWN); run());
    APART(prctl(PR_SET_KEEPCAPS, 1); become(7); puts(credentials()); SEE(set_capabilities(kill, kill, kill));
          SEE(set_capabilities(1, 1, 0)); SEE(prctl(PR_CAP_AMBIENT, PR_CAP_AMBIENT_RAISE, CAP_KILL, 0, 0)); run());
    chmod("copy", 04755);
    APART(run());
}

static void peers(void) {
    struct sockaddr_un name = {AF_UNIX, "socket"};
    struct ucred peer;
    siginfo_t info;
    int listener = socket(AF_UNIX, SOCK_STREAM, 0), client = socket(AF_UNIX, SOCK_STREAM, 0);
    bind(listener, (void *)&name, sizeof name), listen(listener, 1);
    AS(7, SEE(connect(client, (void *)&name, sizeof name)));
    chown("socket", 7, 7);
    pid_t child = CHILD(become(7); connect(client, (void *)&name, sizeof name); pause());
    getsockopt(accept(listener, 0, 0), SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
    SEE(peer.pid == child), SEE(peer.uid), SEE(peer.gid);
    AS(8, SEE(kill(child, 0)); SEE(kill(child, SIGTERM)); SEE(kill(child, SIGCONT)));
    AS(7, SEE(kill(child, 0)); SEE(kill(getppid(), 0)));
    SEE(kill(child, SIGKILL)), waitid(P_PID, child, &info, WEXITED), SEE(info.si_uid);
}

int main(int count, char **arguments) {
    setbuf(stdout, 0);
    if (count > 1 || getauxval(AT_SECURE)) return printf("%s, secure %lu\n", credentials(), getauxval(AT_SECURE)) < 0;
    for (int nth = 0; nth < 64; nth++) if (!(OF_CONTAINERS >> nth & 1)) prctl(PR_CAPBSET_DROP, nth);
    umask(022);
    if (set_capabilities(OF_CONTAINERS, OF_CONTAINERS, 0) || mkdir("work", 0755) || chdir("work")) return 1;
    ids(), files(), programs(arguments[0]), peers();
}
