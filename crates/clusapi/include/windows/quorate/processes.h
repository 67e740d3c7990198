/* Processes, jobs, files, pipes, timers and wait callbacks. Included by windows.h. */
#ifndef QUORATE_PROCESSES_H
#define QUORATE_PROCESSES_H

#define DETACHED_PROCESS 0x8
#define CREATE_NEW_CONSOLE 0x10
#define CREATE_NEW_PROCESS_GROUP 0x200
#define CREATE_UNICODE_ENVIRONMENT 0x400
#define CREATE_BREAKAWAY_FROM_JOB 0x1000000
#define CREATE_NO_WINDOW 0x8000000
#define NORMAL_PRIORITY_CLASS 0x20
#define STARTF_USESHOWWINDOW 0x1
#define STARTF_USESTDHANDLES 0x100
#define SW_HIDE 0
#define PROCESS_TERMINATE 0x1
#define PROCESS_QUERY_INFORMATION 0x400
#define PROCESS_QUERY_LIMITED_INFORMATION 0x1000
#define PROCESS_ALL_ACCESS 0x1FFFFF
#define SYNCHRONIZE 0x100000
#define EVENT_MODIFY_STATE 0x2
#define EVENT_ALL_ACCESS 0x1F0003

#define JOB_OBJECT_LIMIT_DIE_ON_UNHANDLED_EXCEPTION 0x400
#define JOB_OBJECT_LIMIT_BREAKAWAY_OK 0x800
#define JOB_OBJECT_LIMIT_SILENT_BREAKAWAY_OK 0x1000
#define JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE 0x2000

#define FILE_APPEND_DATA 0x4
#define FILE_SHARE_READ 0x1
#define FILE_SHARE_WRITE 0x2
#define FILE_SHARE_DELETE 0x4
#define CREATE_NEW 1
#define CREATE_ALWAYS 2
#define OPEN_EXISTING 3
#define OPEN_ALWAYS 4
#define TRUNCATE_EXISTING 5
#define FILE_ATTRIBUTE_READONLY 0x1
#define FILE_ATTRIBUTE_HIDDEN 0x2
#define FILE_ATTRIBUTE_DIRECTORY 0x10
#define FILE_ATTRIBUTE_NORMAL 0x80
#define FILE_FLAG_SEQUENTIAL_SCAN 0x8000000
#define FILE_FLAG_WRITE_THROUGH 0x80000000u
#define INVALID_FILE_ATTRIBUTES ((DWORD)-1)
#define INVALID_SET_FILE_POINTER ((DWORD)-1)
#define FILE_BEGIN 0
#define FILE_CURRENT 1
#define FILE_END 2
#define STD_INPUT_HANDLE ((DWORD)-10)
#define STD_OUTPUT_HANDLE ((DWORD)-11)
#define STD_ERROR_HANDLE ((DWORD)-12)
#define HANDLE_FLAG_INHERIT 0x1

#define WT_EXECUTEDEFAULT 0x0
#define WT_EXECUTEINTIMERTHREAD 0x20
#define WT_EXECUTEINWAITTHREAD 0x4
#define WT_EXECUTEONLYONCE 0x8
#define WT_EXECUTELONGFUNCTION 0x10

typedef struct _STARTUPINFOW {
    DWORD cb;
    LPWSTR lpReserved, lpDesktop, lpTitle;
    DWORD dwX, dwY, dwXSize, dwYSize, dwXCountChars, dwYCountChars, dwFillAttribute, dwFlags;
    WORD wShowWindow, cbReserved2;
    LPBYTE lpReserved2;
    HANDLE hStdInput, hStdOutput, hStdError;
} STARTUPINFOW, *LPSTARTUPINFOW, STARTUPINFO, *LPSTARTUPINFO;

typedef struct _PROCESS_INFORMATION {
    HANDLE hProcess, hThread;
    DWORD dwProcessId, dwThreadId;
} PROCESS_INFORMATION, *PPROCESS_INFORMATION, *LPPROCESS_INFORMATION;

typedef struct _IO_COUNTERS {
    ULONGLONG ReadOperationCount, WriteOperationCount, OtherOperationCount, ReadTransferCount, WriteTransferCount, OtherTransferCount;
} IO_COUNTERS;

typedef struct _JOBOBJECT_BASIC_LIMIT_INFORMATION {
    LARGE_INTEGER PerProcessUserTimeLimit, PerJobUserTimeLimit;
    DWORD LimitFlags;
    SIZE_T MinimumWorkingSetSize, MaximumWorkingSetSize;
    DWORD ActiveProcessLimit;
    ULONG_PTR Affinity;
    DWORD PriorityClass, SchedulingClass;
} JOBOBJECT_BASIC_LIMIT_INFORMATION;

typedef struct _JOBOBJECT_EXTENDED_LIMIT_INFORMATION {
    JOBOBJECT_BASIC_LIMIT_INFORMATION BasicLimitInformation;
    IO_COUNTERS IoInfo;
    SIZE_T ProcessMemoryLimit, JobMemoryLimit, PeakProcessMemoryUsed, PeakJobMemoryUsed;
} JOBOBJECT_EXTENDED_LIMIT_INFORMATION;

typedef enum _JOBOBJECTINFOCLASS {
    JobObjectBasicLimitInformation = 2,
    JobObjectExtendedLimitInformation = 9,
} JOBOBJECTINFOCLASS;

typedef struct _OVERLAPPED *LPOVERLAPPED;

/* The last argument is true if the wait timed out, and false if the object was signalled. */
typedef VOID (*WAITORTIMERCALLBACK)(PVOID parameter, BOOLEAN is_time);
typedef WAITORTIMERCALLBACK WAITORTIMERCALLBACKFUNC;

#ifdef __cplusplus
extern "C" {
#endif

HANDLE OpenEventW(DWORD access, BOOL inherits, LPCWSTR name) QUORATE_NAMED(OpenEventW);

BOOL CreateProcessW(LPCWSTR application, LPWSTR command_line, LPSECURITY_ATTRIBUTES process_attributes, LPSECURITY_ATTRIBUTES thread_attributes,
    BOOL inherits, DWORD flags, LPVOID environment, LPCWSTR directory, LPSTARTUPINFOW startup, LPPROCESS_INFORMATION information)
    QUORATE_NAMED(CreateProcessW);
HANDLE OpenProcess(DWORD access, BOOL inherits, DWORD id) QUORATE_NAMED(OpenProcess);
DWORD GetProcessId(HANDLE process) QUORATE_NAMED(GetProcessId);
BOOL GetExitCodeProcess(HANDLE process, LPDWORD code) QUORATE_NAMED(GetExitCodeProcess);
BOOL TerminateProcess(HANDLE process, UINT code) QUORATE_NAMED(TerminateProcess);
LPWSTR GetCommandLineW(void) QUORATE_NAMED(GetCommandLineW);
LPWSTR *CommandLineToArgvW(LPCWSTR line, int *count) QUORATE_NAMED(CommandLineToArgvW);

HANDLE CreateJobObjectW(LPSECURITY_ATTRIBUTES attributes, LPCWSTR name) QUORATE_NAMED(CreateJobObjectW);
BOOL AssignProcessToJobObject(HANDLE job, HANDLE process) QUORATE_NAMED(AssignProcessToJobObject);
BOOL TerminateJobObject(HANDLE job, UINT code) QUORATE_NAMED(TerminateJobObject);
BOOL SetInformationJobObject(HANDLE job, JOBOBJECTINFOCLASS of, LPVOID information, DWORD size) QUORATE_NAMED(SetInformationJobObject);

HANDLE CreateFileW(LPCWSTR name, DWORD access, DWORD share, LPSECURITY_ATTRIBUTES attributes, DWORD disposition, DWORD flags, HANDLE template_file)
    QUORATE_NAMED(CreateFileW);
BOOL ReadFile(HANDLE file, LPVOID buffer, DWORD size, LPDWORD read, LPOVERLAPPED overlapped) QUORATE_NAMED(ReadFile);
BOOL WriteFile(HANDLE file, LPCVOID buffer, DWORD size, LPDWORD written, LPOVERLAPPED overlapped) QUORATE_NAMED(WriteFile);
DWORD SetFilePointer(HANDLE file, LONG low, PLONG high, DWORD from) QUORATE_NAMED(SetFilePointer);
BOOL GetFileSizeEx(HANDLE file, PLARGE_INTEGER size) QUORATE_NAMED(GetFileSizeEx);
BOOL FlushFileBuffers(HANDLE file) QUORATE_NAMED(FlushFileBuffers);
BOOL CreatePipe(PHANDLE reading, PHANDLE writing, LPSECURITY_ATTRIBUTES attributes, DWORD size) QUORATE_NAMED(CreatePipe);
HANDLE GetStdHandle(DWORD which) QUORATE_NAMED(GetStdHandle);
BOOL DeleteFileW(LPCWSTR name) QUORATE_NAMED(DeleteFileW);
BOOL CreateDirectoryW(LPCWSTR name, LPSECURITY_ATTRIBUTES attributes) QUORATE_NAMED(CreateDirectoryW);
DWORD GetFileAttributesW(LPCWSTR name) QUORATE_NAMED(GetFileAttributesW);

HANDLE CreateTimerQueue(void) QUORATE_NAMED(CreateTimerQueue);
BOOL CreateTimerQueueTimer(PHANDLE timer, HANDLE queue, WAITORTIMERCALLBACK callback, PVOID parameter, DWORD due, DWORD period, ULONG flags)
    QUORATE_NAMED(CreateTimerQueueTimer);
BOOL ChangeTimerQueueTimer(HANDLE queue, HANDLE timer, ULONG due, ULONG period) QUORATE_NAMED(ChangeTimerQueueTimer);
BOOL DeleteTimerQueueTimer(HANDLE queue, HANDLE timer, HANDLE completion) QUORATE_NAMED(DeleteTimerQueueTimer);
BOOL DeleteTimerQueueEx(HANDLE queue, HANDLE completion) QUORATE_NAMED(DeleteTimerQueueEx);
BOOL RegisterWaitForSingleObject(PHANDLE wait, HANDLE object, WAITORTIMERCALLBACK callback, PVOID parameter, ULONG milliseconds, ULONG flags)
    QUORATE_NAMED(RegisterWaitForSingleObject);
BOOL UnregisterWaitEx(HANDLE wait, HANDLE completion) QUORATE_NAMED(UnregisterWaitEx);

#ifdef __cplusplus
}
#endif

#define OpenEvent OpenEventW
#define CreateProcess CreateProcessW
#define GetCommandLine GetCommandLineW
#define CreateJobObject CreateJobObjectW
#define CreateFile CreateFileW
#define DeleteFile DeleteFileW
#define CreateDirectory CreateDirectoryW
#define GetFileAttributes GetFileAttributesW

static inline HANDLE GetCurrentProcess(void)
{
    return (HANDLE)(LONG_PTR)-1;
}

static inline BOOL DeleteTimerQueue(HANDLE queue)
{
    return DeleteTimerQueueEx(queue, NULL);
}

static inline BOOL UnregisterWait(HANDLE wait)
{
    return UnregisterWaitEx(wait, NULL);
}

/* A new process gets the three files that its STARTUPINFO names, and no others. */
static inline BOOL SetHandleInformation(HANDLE object, DWORD mask, DWORD flags)
{
    (void)mask;
    (void)flags;
    return object != NULL;
}

#endif
