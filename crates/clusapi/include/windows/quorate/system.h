/* System functions. GetLastError, SetLastError, LocalAlloc and LocalFree are in libclusapi, the rest in
 * libclusapi-windows.a. Included by windows.h. */
#ifndef QUORATE_SYSTEM_H
#define QUORATE_SYSTEM_H

#define HEAP_ZERO_MEMORY 0x8
#define GMEM_FIXED 0x0
#define GMEM_ZEROINIT 0x40
#define GPTR 0x40
#define FORMAT_MESSAGE_ALLOCATE_BUFFER 0x100
#define FORMAT_MESSAGE_IGNORE_INSERTS 0x200
#define FORMAT_MESSAGE_FROM_STRING 0x400
#define FORMAT_MESSAGE_FROM_HMODULE 0x800
#define FORMAT_MESSAGE_FROM_SYSTEM 0x1000
#define FORMAT_MESSAGE_ARGUMENT_ARRAY 0x2000
#define FORMAT_MESSAGE_MAX_WIDTH_MASK 0xFF
#define CP_ACP 0
#define CP_THREAD_ACP 3
#define CP_UTF8 65001
#define MB_PRECOMPOSED 1
#define MB_ERR_INVALID_CHARS 8
#define WC_ERR_INVALID_CHARS 0x80

/* The maximum length of a machine name on Linux, so that every name fits. */
#define MAX_COMPUTERNAME_LENGTH 63

/* Console control events. The last two are never delivered. */
#define CTRL_C_EVENT 0
#define CTRL_BREAK_EVENT 1
#define CTRL_CLOSE_EVENT 2
#define CTRL_LOGOFF_EVENT 5
#define CTRL_SHUTDOWN_EVENT 6

#define UNLEN 256

typedef enum _COMPUTER_NAME_FORMAT {
    ComputerNameNetBIOS,
    ComputerNameDnsHostname,
    ComputerNameDnsDomain,
    ComputerNameDnsFullyQualified,
    ComputerNamePhysicalNetBIOS,
    ComputerNamePhysicalDnsHostname,
    ComputerNamePhysicalDnsDomain,
    ComputerNamePhysicalDnsFullyQualified,
    ComputerNameMax,
} COMPUTER_NAME_FORMAT;

/* Why DllMain is called. There are no calls for threads. */
#define DLL_PROCESS_DETACH 0
#define DLL_PROCESS_ATTACH 1
#define DLL_THREAD_ATTACH 2
#define DLL_THREAD_DETACH 3

#ifdef __cplusplus
extern "C" {
#endif

/* C library functions that are not declared under every language standard. */
void quorate_wipe(void *memory, size_t size) __asm__("explicit_bzero");
int quorate_process(void) __asm__("getpid");
size_t quorate_size(void *memory) __asm__("malloc_usable_size");

ULONGLONG GetTickCount64(void);
void Sleep(DWORD milliseconds);
DWORD FormatMessageA(DWORD flags, LPCVOID source, DWORD code, DWORD language, LPSTR buffer, DWORD size, va_list *arguments);
DWORD FormatMessageW(DWORD flags, LPCVOID source, DWORD code, DWORD language, LPWSTR buffer, DWORD size, va_list *arguments);
int MultiByteToWideChar(UINT page, DWORD flags, LPCSTR text, int bytes, LPWSTR out, int room);
int WideCharToMultiByte(UINT page, DWORD flags, LPCWSTR text, int units, LPSTR out, int room, LPCSTR other, LPBOOL has_used_other);

void GetSystemTimeAsFileTime(LPFILETIME time);
BOOL FileTimeToSystemTime(const FILETIME *time, LPSYSTEMTIME parts);
BOOL FileTimeToLocalFileTime(const FILETIME *time, LPFILETIME local);
BOOL SystemTimeToFileTime(const SYSTEMTIME *parts, LPFILETIME time);
void GetSystemTime(LPSYSTEMTIME now);
void GetLocalTime(LPSYSTEMTIME now);

BOOL QueryPerformanceCounter(LARGE_INTEGER *ticks);
BOOL QueryPerformanceFrequency(LARGE_INTEGER *ticks);

BOOL GetComputerNameW(LPWSTR buffer, LPDWORD length);
BOOL GetComputerNameExW(COMPUTER_NAME_FORMAT format, LPWSTR buffer, LPDWORD length);
BOOL GetUserNameW(LPWSTR buffer, LPDWORD length);
DWORD GetEnvironmentVariableW(LPCWSTR name, LPWSTR buffer, DWORD size);
BOOL SetEnvironmentVariableW(LPCWSTR name, LPCWSTR value);
DWORD ExpandEnvironmentStringsW(LPCWSTR text, LPWSTR buffer, DWORD size);
DWORD GetTempPathW(DWORD size, LPWSTR buffer);
DWORD GetCurrentDirectoryW(DWORD size, LPWSTR buffer);
BOOL SetCurrentDirectoryW(LPCWSTR path);

DWORD GetModuleFileNameW(HMODULE module, LPWSTR buffer, DWORD size);
HMODULE GetModuleHandleW(LPCWSTR name);
HMODULE LoadLibraryW(LPCWSTR name);
HMODULE LoadLibraryA(LPCSTR name);
HMODULE GetModuleHandleA(LPCSTR name);
BOOL FreeLibrary(HMODULE module);
FARPROC GetProcAddress(HMODULE module, LPCSTR name);

/* SIGINT is Ctrl+C, SIGTERM is Ctrl+Break, and SIGHUP means that the console was closed. */
typedef BOOL (*PHANDLER_ROUTINE)(DWORD event);
BOOL SetConsoleCtrlHandler(PHANDLER_ROUTINE handler, BOOL adds);
BOOL GenerateConsoleCtrlEvent(DWORD event, DWORD group);

#ifdef __cplusplus
/* A library defines DllMain to be notified when it is loaded and unloaded. It has C linkage, however it is defined. */
BOOL DllMain(HINSTANCE library, DWORD reason, LPVOID reserved);
#endif

#ifdef __cplusplus
}
#endif

#define FormatMessage FormatMessageW
#define GetComputerName GetComputerNameW
#define GetComputerNameEx GetComputerNameExW
#define GetUserName GetUserNameW
#define GetEnvironmentVariable GetEnvironmentVariableW
#define SetEnvironmentVariable SetEnvironmentVariableW
#define ExpandEnvironmentStrings ExpandEnvironmentStringsW
#define GetTempPath GetTempPathW
#define GetCurrentDirectory GetCurrentDirectoryW
#define SetCurrentDirectory SetCurrentDirectoryW
#define GetModuleFileName GetModuleFileNameW
#define GetModuleHandle GetModuleHandleW
#define LoadLibrary LoadLibraryW
#define OutputDebugString OutputDebugStringW

/* The only heap is that of the C library. */
static inline HANDLE GetProcessHeap(void)
{
    return (HANDLE)(DWORD_PTR)1;
}

static inline LPVOID HeapAlloc(HANDLE heap, DWORD flags, SIZE_T size)
{
    (void)heap;
    return flags & HEAP_ZERO_MEMORY ? calloc(1, size ? size : 1) : malloc(size ? size : 1);
}

static inline BOOL HeapFree(HANDLE heap, DWORD flags, LPVOID memory)
{
    (void)heap;
    (void)flags;
    free(memory);
    return TRUE;
}

static inline LPVOID HeapReAlloc(HANDLE heap, DWORD flags, LPVOID memory, SIZE_T size)
{
    (void)heap;
    SIZE_T before = memory ? quorate_size(memory) : 0;
    LPBYTE larger = (LPBYTE)realloc(memory, size ? size : 1);
    if (larger && flags & HEAP_ZERO_MEMORY && size > before)
        memset(larger + before, 0, size - before);
    return larger;
}

static inline SIZE_T LocalSize(HLOCAL memory)
{
    return quorate_size(memory);
}

static inline HLOCAL LocalReAlloc(HLOCAL memory, SIZE_T size, UINT flags)
{
    return HeapReAlloc(GetProcessHeap(), flags & LMEM_ZEROINIT ? HEAP_ZERO_MEMORY : 0, memory, size);
}

static inline LPVOID GlobalAlloc(UINT flags, SIZE_T size)
{
    return LocalAlloc(flags, size);
}

static inline LPVOID GlobalFree(LPVOID memory)
{
    return LocalFree(memory);
}

static inline DWORD GetTickCount(void)
{
    return (DWORD)GetTickCount64();
}

static inline DWORD GetCurrentProcessId(void)
{
    return (DWORD)quorate_process();
}

static inline void ExitProcess(UINT code)
{
    exit((int)code);
}

static inline BOOL DisableThreadLibraryCalls(HMODULE library)
{
    return library != NULL;
}

/* Only a debugger would read this output. */
static inline void OutputDebugStringW(LPCWSTR text)
{
    (void)text;
}

static inline void OutputDebugStringA(LPCSTR text)
{
    (void)text;
}

static inline BOOL IsDebuggerPresent(void)
{
    return FALSE;
}

static inline LONG CompareFileTime(const FILETIME *one, const FILETIME *other)
{
    ULONGLONG left = (ULONGLONG)one->dwHighDateTime << 32 | one->dwLowDateTime;
    ULONGLONG right = (ULONGLONG)other->dwHighDateTime << 32 | other->dwLowDateTime;
    return left < right ? -1 : left > right;
}

#endif
