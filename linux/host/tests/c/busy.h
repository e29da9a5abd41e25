#include <unistd.h>

// Makes so many calls before `main` that the simulator visits the process.
__attribute__((constructor)) static void be_busy(void) {
    for (int count = 0; count < 2000; count++) getppid();
}
