/* Console control events: signals, delivered to the program's handlers. SIGINT is Ctrl+C; SIGTERM is Ctrl+Break, with
 * which one program asks another to exit; SIGHUP means that the console was closed. */
#define _GNU_SOURCE
#include "../include/clusapi.h"
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <unistd.h>

enum { HANDLERS_MAX = 32 };

typedef BOOL (*Handler)(uint32_t event);

/* The signals, indexed by control event number. */
static const int signals[] = {SIGINT, SIGTERM, SIGHUP};
enum { SIGNALS = sizeof signals / sizeof *signals };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static Handler handlers[HANDLERS_MAX];
static size_t count;
static BOOL ignores_ctrl_c;
/* A pipe from the signal handler to the thread that calls the program's handlers. */
static int ends[2] = {-1, -1};

static void take(int number)
{
    int before = errno;
    unsigned char byte = (unsigned char)number;
    while (write(ends[1], &byte, 1) < 0 && errno == EINTR)
        ;
    errno = before;
}

/* Calls the handlers, newest first, until one reports that it has handled the event. */
static BOOL is_handled(uint32_t event)
{
    Handler all[HANDLERS_MAX];
    pthread_mutex_lock(&lock);
    size_t left = count;
    for (size_t i = 0; i < left; i++)
        all[i] = handlers[i];
    pthread_mutex_unlock(&lock);
    while (left > 0)
        if (all[--left](event))
            return TRUE;
    return FALSE;
}

/* An unhandled signal terminates the program. A closed console terminates it in either case, as on Windows. */
static void *follow(void *parameter)
{
    (void)parameter;
    unsigned char number;
    for (;;) {
        ssize_t size = read(ends[0], &number, 1);
        if (size < 0 && errno == EINTR)
            continue;
        if (size != 1)
            return NULL;
        uint32_t event = 0;
        while (event < SIGNALS - 1 && signals[event] != number)
            event++;
        if (!is_handled(event) || number == SIGHUP) {
            signal(number, SIG_DFL);
            kill(getpid(), number);
        }
    }
}

static BOOL begin(void)
{
    if (ends[0] >= 0)
        return TRUE;
    pthread_t thread;
    if (pipe2(ends, O_CLOEXEC))
        return FALSE;
    /* Signals must be delivered to other threads. */
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int code = pthread_create(&thread, NULL, follow, NULL);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return code == 0 && pthread_detach(thread) == 0;
}

static void set_signals(void)
{
    for (size_t i = 0; i < SIGNALS; i++) {
        BOOL ignores = ignores_ctrl_c && signals[i] == SIGINT;
        struct sigaction action = {.sa_handler = ignores ? SIG_IGN : count ? take : SIG_DFL, .sa_flags = SA_RESTART};
        sigaction(signals[i], &action, NULL);
    }
}

static BOOL change(Handler handler, BOOL adds)
{
    if (adds) {
        if (count == HANDLERS_MAX || !begin()) {
            SetLastError(ERROR_NOT_ENOUGH_MEMORY);
            return FALSE;
        }
        handlers[count++] = handler;
        return TRUE;
    }
    for (size_t i = count; i > 0; i--) {
        if (handlers[i - 1] != handler)
            continue;
        for (count--; i <= count; i++)
            handlers[i - 1] = handlers[i];
        return TRUE;
    }
    SetLastError(ERROR_INVALID_PARAMETER);
    return FALSE;
}

/* A null handler turns ignoring Ctrl+C on or off, for this program and its children. */
BOOL SetConsoleCtrlHandler(Handler handler, BOOL adds)
{
    BOOL is_done = TRUE;
    pthread_mutex_lock(&lock);
    if (handler)
        is_done = change(handler, adds);
    else
        ignores_ctrl_c = adds;
    set_signals();
    pthread_mutex_unlock(&lock);
    return is_done;
}

/* Sends the event to a process group; 0 means this program's group. */
BOOL GenerateConsoleCtrlEvent(uint32_t event, uint32_t group)
{
    if (event > 1 || kill(group ? -(pid_t)group : 0, signals[event])) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    return TRUE;
}
