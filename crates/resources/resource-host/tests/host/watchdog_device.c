/* Preloaded into a host, so that an ordinary file answers the ioctls of a watchdog. The file keeps what is fed to it. */
#include <linux/watchdog.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static int timeout = 30;

int ioctl(int fd, unsigned long request, int *value) {
    if (request == WDIOC_SETTIMEOUT) {
        timeout = *value;
    } else if (request == WDIOC_GETTIMEOUT) {
        *value = timeout;
    } else if (request == WDIOC_GETSUPPORT) {
        *(struct watchdog_info *)value = (struct watchdog_info){.options = getenv("ALARM_ONLY") ? WDIOF_ALARMONLY : 0};
    } else {
        return syscall(SYS_ioctl, fd, request, value);
    }
    return 0;
}
