/* Preloaded library that delays each sync below DIRECTORY by the milliseconds in the file SETTING. */
#define _GNU_SOURCE
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static void delay(int fd) {
    char link[32];
    char prefix[sizeof DIRECTORY] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    if (readlink(link, prefix, sizeof prefix - 1) < 0 || strcmp(prefix, DIRECTORY) != 0) return;

    FILE *setting = fopen(SETTING, "re");
    if (!setting) return;
    unsigned ms;
    if (fscanf(setting, "%u", &ms) == 1) usleep(ms * 1000);
    fclose(setting);
}

int fsync(int fd) {
    delay(fd);
    return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
    delay(fd);
    return syscall(SYS_fdatasync, fd);
}
