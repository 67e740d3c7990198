/* Threads, events, semaphores, waits, locks and atomic integers. Events and waits are declared in cluster.h. Included
 * by windows.h. */
#ifndef QUORATE_THREADS_H
#define QUORATE_THREADS_H

#define CREATE_SUSPENDED 0x4
#define STACK_SIZE_PARAM_IS_A_RESERVATION 0x10000
#define STILL_ACTIVE 259
#define MAXIMUM_WAIT_OBJECTS 64
#define WAIT_ABANDONED_0 0x80
#define WAIT_ABANDONED 0x80
#define CONDITION_VARIABLE_LOCKMODE_SHARED 1

/* Storage for a C library lock. */
typedef struct CRITICAL_SECTION {
    uint64_t opaque[8];
} CRITICAL_SECTION, *PCRITICAL_SECTION, *LPCRITICAL_SECTION;

typedef struct SRWLOCK {
    uint64_t opaque[8];
} SRWLOCK, *PSRWLOCK;

typedef struct CONDITION_VARIABLE {
    uint32_t woken;
} CONDITION_VARIABLE, *PCONDITION_VARIABLE;

#define SRWLOCK_INIT {{0}}
#define CONDITION_VARIABLE_INIT {0}

typedef DWORD (*PTHREAD_START_ROUTINE)(LPVOID parameter);
typedef PTHREAD_START_ROUTINE LPTHREAD_START_ROUTINE;

#ifdef __cplusplus
extern "C" {
#endif

HANDLE CreateThread(LPSECURITY_ATTRIBUTES attributes, SIZE_T stack, LPTHREAD_START_ROUTINE routine, LPVOID parameter, DWORD flags, LPDWORD id)
    QUORATE_NAMED(CreateThread);
DWORD ResumeThread(HANDLE thread) QUORATE_NAMED(ResumeThread);
BOOL GetExitCodeThread(HANDLE thread, LPDWORD code) QUORATE_NAMED(GetExitCodeThread);
__attribute__((noreturn)) void ExitThread(DWORD code) QUORATE_NAMED(ExitThread);
HANDLE CreateSemaphoreW(LPSECURITY_ATTRIBUTES attributes, LONG free, LONG most, LPCWSTR name) QUORATE_NAMED(CreateSemaphoreW);
BOOL ReleaseSemaphore(HANDLE semaphore, LONG count, PLONG previous) QUORATE_NAMED(ReleaseSemaphore);
int quorate_thread(void) __asm__("gettid");
int quorate_yield(void) __asm__("sched_yield");

void InitializeCriticalSection(LPCRITICAL_SECTION section);
void EnterCriticalSection(LPCRITICAL_SECTION section);
BOOL TryEnterCriticalSection(LPCRITICAL_SECTION section);
void LeaveCriticalSection(LPCRITICAL_SECTION section);
void DeleteCriticalSection(LPCRITICAL_SECTION section);

void AcquireSRWLockExclusive(PSRWLOCK lock);
void AcquireSRWLockShared(PSRWLOCK lock);
BOOLEAN TryAcquireSRWLockExclusive(PSRWLOCK lock);
BOOLEAN TryAcquireSRWLockShared(PSRWLOCK lock);
void ReleaseSRWLockExclusive(PSRWLOCK lock);
void ReleaseSRWLockShared(PSRWLOCK lock);

BOOL SleepConditionVariableCS(PCONDITION_VARIABLE variable, PCRITICAL_SECTION section, DWORD milliseconds);
BOOL SleepConditionVariableSRW(PCONDITION_VARIABLE variable, PSRWLOCK lock, DWORD milliseconds, ULONG flags);
void WakeConditionVariable(PCONDITION_VARIABLE variable);
void WakeAllConditionVariable(PCONDITION_VARIABLE variable);

#ifdef __cplusplus
}
#endif

#define CreateEvent CreateEventW
#define CreateEventEx CreateEventExW
#define CreateSemaphore CreateSemaphoreW

static inline DWORD GetCurrentThreadId(void)
{
    return (DWORD)quorate_thread();
}

static inline BOOL SwitchToThread(void)
{
    return quorate_yield() == 0;
}

static inline BOOL InitializeCriticalSectionAndSpinCount(LPCRITICAL_SECTION section, DWORD count)
{
    (void)count;
    InitializeCriticalSection(section);
    return TRUE;
}

static inline BOOL InitializeCriticalSectionEx(LPCRITICAL_SECTION section, DWORD count, DWORD flags)
{
    (void)flags;
    return InitializeCriticalSectionAndSpinCount(section, count);
}

static inline void InitializeSRWLock(PSRWLOCK lock)
{
    ZeroMemory(lock, sizeof *lock);
}

static inline void InitializeConditionVariable(PCONDITION_VARIABLE variable)
{
    variable->woken = 0;
}

/* The functions of process.h. A thread started by _beginthread has no exit code and closes its own handle. */
static inline uintptr_t _beginthreadex(void *security, unsigned stack, unsigned (*routine)(void *), void *parameter, unsigned flags, unsigned *id)
{
    HANDLE thread = CreateThread((LPSECURITY_ATTRIBUTES)security, stack, routine, parameter, flags, id);
    if (!thread)
        errno = routine ? EAGAIN : EINVAL;
    return (uintptr_t)thread;
}

static inline void _endthreadex(unsigned code)
{
    ExitThread(code);
}

static inline uintptr_t _beginthread(void (*routine)(void *), unsigned stack, void *parameter)
{
    uintptr_t thread = _beginthreadex(NULL, stack, (unsigned (*)(void *))(uintptr_t)routine, parameter, 0, NULL);
    if (!thread)
        return (uintptr_t)-1;
    CloseHandle((HANDLE)thread);
    return thread;
}

static inline void _endthread(void)
{
    ExitThread(0);
}

/* The functions that add return the new value; the others return the previous one. */
#define QUORATE_ATOMIC(name, type, function)                        \
    static inline type name(type volatile *number, type value)      \
    {                                                               \
        return function(number, value, __ATOMIC_SEQ_CST);           \
    }
#define QUORATE_INTERLOCKED(size, type)                                                                              \
    QUORATE_ATOMIC(InterlockedAdd##size, type, __atomic_add_fetch)                                                   \
    QUORATE_ATOMIC(InterlockedExchangeAdd##size, type, __atomic_fetch_add)                                           \
    QUORATE_ATOMIC(InterlockedExchange##size, type, __atomic_exchange_n)                                             \
    QUORATE_ATOMIC(InterlockedAnd##size, type, __atomic_fetch_and)                                                   \
    QUORATE_ATOMIC(InterlockedOr##size, type, __atomic_fetch_or)                                                     \
    QUORATE_ATOMIC(InterlockedXor##size, type, __atomic_fetch_xor)                                                   \
    static inline type InterlockedIncrement##size(type volatile *number)                                             \
    {                                                                                                                \
        return InterlockedAdd##size(number, 1);                                                                      \
    }                                                                                                                \
    static inline type InterlockedDecrement##size(type volatile *number)                                             \
    {                                                                                                                \
        return InterlockedAdd##size(number, -1);                                                                     \
    }                                                                                                                \
    static inline type InterlockedCompareExchange##size(type volatile *number, type value, type expected)            \
    {                                                                                                                \
        __atomic_compare_exchange_n(number, &expected, value, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);                \
        return expected;                                                                                             \
    }

QUORATE_INTERLOCKED(, LONG)
QUORATE_INTERLOCKED(64, LONGLONG)

static inline PVOID InterlockedExchangePointer(PVOID volatile *pointer, PVOID value)
{
    return __atomic_exchange_n(pointer, value, __ATOMIC_SEQ_CST);
}

static inline PVOID InterlockedCompareExchangePointer(PVOID volatile *pointer, PVOID value, PVOID expected)
{
    __atomic_compare_exchange_n(pointer, &expected, value, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
    return expected;
}

#define MemoryBarrier() __atomic_thread_fence(__ATOMIC_SEQ_CST)

#endif
