/* Windows locks, in the program's own memory: critical sections, slim reader/writer locks, and condition variables for
 * both. A zero-initialized object is ready for use, as on Windows. */
#include "../include/clusapi.h"
#include <errno.h>
#include <linux/futex.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { TIMEOUT = 1460 };

_Static_assert(sizeof(pthread_mutex_t) <= 64, "a CRITICAL_SECTION has 64 bytes");
_Static_assert(sizeof(pthread_rwlock_t) <= 64, "an SRWLOCK has 64 bytes");

/* A critical section is a recursive mutex. */
void InitializeCriticalSection(void *section)
{
    pthread_mutexattr_t kind;
    pthread_mutexattr_init(&kind);
    pthread_mutexattr_settype(&kind, PTHREAD_MUTEX_RECURSIVE);
    pthread_mutex_init(section, &kind);
    pthread_mutexattr_destroy(&kind);
}

void EnterCriticalSection(void *section)
{
    pthread_mutex_lock(section);
}

BOOL TryEnterCriticalSection(void *section)
{
    return pthread_mutex_trylock(section) == 0;
}

void LeaveCriticalSection(void *section)
{
    pthread_mutex_unlock(section);
}

void DeleteCriticalSection(void *section)
{
    pthread_mutex_destroy(section);
}

void AcquireSRWLockExclusive(void *lock)
{
    pthread_rwlock_wrlock(lock);
}

void AcquireSRWLockShared(void *lock)
{
    pthread_rwlock_rdlock(lock);
}

uint8_t TryAcquireSRWLockExclusive(void *lock)
{
    return pthread_rwlock_trywrlock(lock) == 0;
}

uint8_t TryAcquireSRWLockShared(void *lock)
{
    return pthread_rwlock_tryrdlock(lock) == 0;
}

void ReleaseSRWLockExclusive(void *lock)
{
    pthread_rwlock_unlock(lock);
}

void ReleaseSRWLockShared(void *lock)
{
    pthread_rwlock_unlock(lock);
}

/* A condition variable counts its wake-ups, and a thread sleeps only while the count is the one it saw. So no wake-up
 * is lost between unlocking and sleeping. */
static BOOL sleep_on(uint32_t *woken, uint32_t seen, uint32_t milliseconds)
{
    struct timespec timeout = {.tv_sec = milliseconds / 1000, .tv_nsec = milliseconds % 1000 * 1000000L};
    struct timespec *until = milliseconds == INFINITE ? NULL : &timeout;
    return syscall(SYS_futex, woken, FUTEX_WAIT_PRIVATE, seen, until, NULL, 0) == 0 || errno != ETIMEDOUT;
}

static BOOL told(BOOL is_woken)
{
    if (!is_woken)
        SetLastError(TIMEOUT);
    return is_woken;
}

BOOL SleepConditionVariableCS(uint32_t *woken, void *section, uint32_t milliseconds)
{
    uint32_t seen = __atomic_load_n(woken, __ATOMIC_SEQ_CST);
    pthread_mutex_unlock(section);
    BOOL is_woken = sleep_on(woken, seen, milliseconds);
    pthread_mutex_lock(section);
    return told(is_woken);
}

BOOL SleepConditionVariableSRW(uint32_t *woken, void *lock, uint32_t milliseconds, uint32_t is_shared)
{
    uint32_t seen = __atomic_load_n(woken, __ATOMIC_SEQ_CST);
    pthread_rwlock_unlock(lock);
    BOOL is_woken = sleep_on(woken, seen, milliseconds);
    if (is_shared)
        pthread_rwlock_rdlock(lock);
    else
        pthread_rwlock_wrlock(lock);
    return told(is_woken);
}

static void wake(uint32_t *woken, int most)
{
    __atomic_add_fetch(woken, 1, __ATOMIC_SEQ_CST);
    syscall(SYS_futex, woken, FUTEX_WAKE_PRIVATE, most, NULL, NULL, 0);
}

void WakeConditionVariable(uint32_t *woken)
{
    wake(woken, 1);
}

void WakeAllConditionVariable(uint32_t *woken)
{
    wake(woken, 0x7FFFFFFF);
}
