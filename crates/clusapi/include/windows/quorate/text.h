/* Windows-only string functions, and the Windows printf. Included by windows.h. */
#ifndef QUORATE_WIDE_TEXT_H
#define QUORATE_WIDE_TEXT_H

#define _TRUNCATE ((size_t)-1)
#define STRUNCATE 80

typedef int errno_t;
#define STRSAFE_MAX_CCH 2147483647

#ifdef __cplusplus
extern "C" {
#endif

int _wcsicmp(const wchar_t *one, const wchar_t *other) QUORATE_NAMED(wcsicmp);
int _wcsnicmp(const wchar_t *one, const wchar_t *other, size_t units) QUORATE_NAMED(wcsnicmp);
wchar_t *_wcsdup(const wchar_t *text) QUORATE_NAMED(wcsdup);
int _putws(const wchar_t *text) QUORATE_NAMED(putws);
wchar_t *_getws_s(wchar_t *out, size_t room) QUORATE_NAMED(getws_s);
wchar_t *wcstok_s(wchar_t *text, const wchar_t *separators, wchar_t **rest) QUORATE_NAMED(wcstok);
int wcscpy_s(wchar_t *to, size_t room, const wchar_t *from) QUORATE_NAMED(wcscpy_s);
int wcsncpy_s(wchar_t *to, size_t room, const wchar_t *from, size_t most) QUORATE_NAMED(wcsncpy_s);
int wcscat_s(wchar_t *to, size_t room, const wchar_t *from) QUORATE_NAMED(wcscat_s);
int wcsncat_s(wchar_t *to, size_t room, const wchar_t *from, size_t most) QUORATE_NAMED(wcsncat_s);
wchar_t *_wcsupr(wchar_t *text) QUORATE_NAMED(wcsupr);
wchar_t *_wcslwr(wchar_t *text) QUORATE_NAMED(wcslwr);
int quorate_ui64tow_s(ULONGLONG number, wchar_t *out, size_t room, int base);
int quorate_i64tow_s(LONGLONG number, wchar_t *out, size_t room, int base, int bits);
FILE *_wfopen(const wchar_t *name, const wchar_t *mode) QUORATE_NAMED(wfopen);
int _wfopen_s(FILE **file, const wchar_t *name, const wchar_t *mode) QUORATE_NAMED(wfopen_s);
int swprintf_s(wchar_t *out, size_t room, const wchar_t *format, ...) QUORATE_NAMED(swprintf_s);
int vswprintf_s(wchar_t *out, size_t room, const wchar_t *format, va_list arguments) QUORATE_NAMED(vswprintf_s);
int _swprintf(wchar_t *out, const wchar_t *format, ...) QUORATE_NAMED(unbounded_swprintf);
int _vswprintf(wchar_t *out, const wchar_t *format, va_list arguments) QUORATE_NAMED(unbounded_vswprintf);
int _snwprintf(wchar_t *out, size_t room, const wchar_t *format, ...) QUORATE_NAMED(swprintf);
int _snwprintf_s(wchar_t *out, size_t room, size_t most, const wchar_t *format, ...) QUORATE_NAMED(snwprintf_s);
int _vsnwprintf(wchar_t *out, size_t room, const wchar_t *format, va_list arguments) QUORATE_NAMED(vswprintf);
int _vsnwprintf_s(wchar_t *out, size_t room, size_t most, const wchar_t *format, va_list arguments) QUORATE_NAMED(vsnwprintf_s);
int wsprintfW(wchar_t *out, const wchar_t *format, ...) QUORATE_NAMED(wsprintfW);
int sprintf_s(char *out, size_t room, const char *format, ...) QUORATE_NAMED(sprintf_s);
int _snprintf_s(char *out, size_t room, size_t most, const char *format, ...) QUORATE_NAMED(snprintf_s);
int _vsnprintf_s(char *out, size_t room, size_t most, const char *format, va_list arguments) QUORATE_NAMED(vsnprintf_s);
int strcpy_s(char *to, size_t room, const char *from) QUORATE_NAMED(strcpy_s);
int strncpy_s(char *to, size_t room, const char *from, size_t most) QUORATE_NAMED(strncpy_s);
int strcat_s(char *to, size_t room, const char *from) QUORATE_NAMED(strcat_s);
int memcpy_s(void *to, size_t room, const void *from, size_t bytes) QUORATE_NAMED(memcpy_s);
char *_strdup(const char *text) __asm__("strdup");
int _stricmp(const char *one, const char *other) __asm__("strcasecmp");
int _strnicmp(const char *one, const char *other, size_t bytes) __asm__("strncasecmp");
int _fileno(FILE *file) __asm__("fileno");
int _kbhit(void) QUORATE_NAMED(kbhit);
int _getch(void) QUORATE_NAMED(getch);
int _isatty(int file) __asm__("isatty");

int _scwprintf(const wchar_t *format, ...) QUORATE_NAMED(scwprintf);
int _vscwprintf(const wchar_t *format, va_list arguments) QUORATE_NAMED(vscwprintf);
size_t wcsnlen_s(const wchar_t *text, size_t most) QUORATE_NAMED(wcsnlen_s);
errno_t strerror_s(char *out, size_t room, int error) QUORATE_NAMED(strerror_s);
errno_t _wcserror_s(wchar_t *out, size_t room, int error) QUORATE_NAMED(wcserror_s);
errno_t fopen_s(FILE **file, const char *name, const char *mode) QUORATE_NAMED(fopen_s);
errno_t getenv_s(size_t *size, char *out, size_t room, const char *name) QUORATE_NAMED(getenv_s);

/* These functions work for every script, regardless of the locale. */
#define LOCALE_SYSTEM_DEFAULT 0x800
#define LOCALE_USER_DEFAULT 0x400
#define LOCALE_INVARIANT 0x7F
#define NORM_IGNORECASE 0x1
#define LINGUISTIC_IGNORECASE 0x10
#define SORT_STRINGSORT 0x1000
#define CSTR_LESS_THAN 1
#define CSTR_EQUAL 2
#define CSTR_GREATER_THAN 3
int CompareStringW(LCID locale, DWORD flags, LPCWSTR one, int length, LPCWSTR other, int other_length) QUORATE_NAMED(CompareStringW);
int CompareStringOrdinal(LPCWSTR one, int length, LPCWSTR other, int other_length, BOOL ignores_case) QUORATE_NAMED(CompareStringOrdinal);

BSTR SysAllocString(const OLECHAR *text);
BSTR SysAllocStringLen(const OLECHAR *text, UINT units);
UINT SysStringLen(BSTR text);
UINT SysStringByteLen(BSTR text);
void SysFreeString(BSTR text);

HRESULT StringCchCopyW(LPWSTR to, size_t room, LPCWSTR from) QUORATE_NAMED(StringCchCopyW);
HRESULT StringCchCatW(LPWSTR to, size_t room, LPCWSTR from) QUORATE_NAMED(StringCchCatW);
HRESULT StringCchCopyNW(LPWSTR to, size_t room, LPCWSTR from, size_t most) QUORATE_NAMED(StringCchCopyNW);
HRESULT StringCchCatNW(LPWSTR to, size_t room, LPCWSTR from, size_t most) QUORATE_NAMED(StringCchCatNW);
HRESULT StringCchLengthW(LPCWSTR text, size_t most, size_t *length) QUORATE_NAMED(StringCchLengthW);
HRESULT StringCchPrintfW(LPWSTR out, size_t room, LPCWSTR format, ...) QUORATE_NAMED(StringCchPrintfW);
HRESULT StringCchVPrintfW(LPWSTR out, size_t room, LPCWSTR format, va_list arguments) QUORATE_NAMED(StringCchVPrintfW);
HRESULT StringCchCopyA(LPSTR to, size_t room, LPCSTR from) QUORATE_NAMED(StringCchCopyA);
HRESULT StringCchCatA(LPSTR to, size_t room, LPCSTR from) QUORATE_NAMED(StringCchCatA);
HRESULT StringCchLengthA(LPCSTR text, size_t most, size_t *length) QUORATE_NAMED(StringCchLengthA);
HRESULT StringCchVPrintfA(LPSTR out, size_t room, LPCSTR format, va_list arguments) QUORATE_NAMED(StringCchVPrintfA);

size_t quorate_mbstowcs(wchar_t *out, const char *text, size_t room);
size_t quorate_wcstombs(char *out, const wchar_t *text, size_t room);
int mbstowcs_s(size_t *made, wchar_t *out, size_t room, const char *text, size_t most) QUORATE_NAMED(mbstowcs_s);
int wcstombs_s(size_t *made, char *out, size_t room, const wchar_t *text, size_t most) QUORATE_NAMED(wcstombs_s);
QUORATE_REFUSED int quorate_mbtowc(wchar_t *out, const char *text, size_t bytes);
QUORATE_REFUSED int quorate_wctomb(char *out, wchar_t unit);

int quorate_printf(const char *format, ...);
int quorate_fprintf(FILE *file, const char *format, ...);
int quorate_sprintf(char *out, const char *format, ...);
int quorate_snprintf(char *out, size_t room, const char *format, ...);
int quorate_vprintf(const char *format, va_list arguments);
int quorate_vfprintf(FILE *file, const char *format, va_list arguments);
int quorate_vsnprintf(char *out, size_t room, const char *format, va_list arguments);

int quorate_scanf(const char *format, ...);
int quorate_fscanf(FILE *file, const char *format, ...);
int quorate_sscanf(const char *text, const char *format, ...);
int quorate_wscanf(const wchar_t *format, ...);
int quorate_fwscanf(FILE *file, const wchar_t *format, ...);
int quorate_swscanf(const wchar_t *text, const wchar_t *format, ...);
int scanf_s(const char *format, ...) QUORATE_NAMED(scanf_s);
int fscanf_s(FILE *file, const char *format, ...) QUORATE_NAMED(fscanf_s);
int sscanf_s(const char *text, const char *format, ...) QUORATE_NAMED(sscanf_s);
int wscanf_s(const wchar_t *format, ...) QUORATE_NAMED(wscanf_s);
int fwscanf_s(FILE *file, const wchar_t *format, ...) QUORATE_NAMED(fwscanf_s);
int swscanf_s(const wchar_t *text, const wchar_t *format, ...) QUORATE_NAMED(swscanf_s);

#ifdef __cplusplus
}
#endif

#define StringCchCopy StringCchCopyW
#define StringCchCat StringCchCatW
#define StringCchLength StringCchLengthW
#define StringCchPrintf StringCchPrintfW
#define StringCchVPrintf StringCchVPrintfW
#define StringCchCopyN StringCchCopyNW
#define StringCchCatN StringCchCatNW
#define wsprintf wsprintfW

static inline HRESULT StringCchPrintfA(LPSTR out, size_t room, LPCSTR format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    HRESULT code = StringCchVPrintfA(out, room, format, arguments);
    va_end(arguments);
    return code;
}

/* The variants that take the buffer size in bytes. */
static inline HRESULT StringCbVPrintfW(LPWSTR out, size_t size, LPCWSTR format, va_list arguments)
{
    return StringCchVPrintfW(out, size / sizeof(WCHAR), format, arguments);
}

static inline HRESULT StringCbPrintfW(LPWSTR out, size_t size, LPCWSTR format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    HRESULT code = StringCbVPrintfW(out, size, format, arguments);
    va_end(arguments);
    return code;
}

static inline HRESULT StringCbLengthW(LPCWSTR text, size_t most, size_t *size)
{
    HRESULT code = StringCchLengthW(text, most / sizeof(WCHAR), size);
    if (size)
        *size *= sizeof(WCHAR);
    return code;
}

#define StringCbCopyW(to, size, from) StringCchCopyW((to), (size) / sizeof(WCHAR), (from))
#define StringCbCatW(to, size, from) StringCchCatW((to), (size) / sizeof(WCHAR), (from))
#define StringCbCopyNW(to, size, from, most) StringCchCopyNW((to), (size) / sizeof(WCHAR), (from), (most) / sizeof(WCHAR))
#define StringCbCopyA StringCchCopyA
#define StringCbCatA StringCchCatA
#define StringCbPrintfA StringCchPrintfA
#define StringCbCopy StringCbCopyW
#define StringCbCat StringCbCatW
#define StringCbCopyN StringCbCopyNW
#define StringCbLength StringCbLengthW
#define StringCbPrintf StringCbPrintfW
#define StringCbVPrintf StringCbVPrintfW

#define _itow_s(number, out, room, base) quorate_i64tow_s((number), (out), (room), (base), 32)
#define _ltow_s(number, out, room, base) quorate_i64tow_s((number), (out), (room), (base), 32)
#define _i64tow_s(number, out, room, base) quorate_i64tow_s((number), (out), (room), (base), 64)
#define _ultow_s(number, out, room, base) quorate_ui64tow_s((DWORD)(number), (out), (room), (base))
#define _ui64tow_s(number, out, room, base) quorate_ui64tow_s((number), (out), (room), (base))

#define lstrlenW(text) ((int)wcslen(text))
#define lstrcmpW wcscmp
#define lstrcmpiW _wcsicmp

/* Older names, which ported programs often define themselves. */
#ifndef stricmp
#define stricmp _stricmp
#endif
#ifndef strcmpi
#define strcmpi _stricmp
#endif
#ifndef _strcmpi
#define _strcmpi _stricmp
#endif
#ifndef strnicmp
#define strnicmp _strnicmp
#endif
#ifndef wcsicmp
#define wcsicmp _wcsicmp
#endif
#ifndef wcsnicmp
#define wcsnicmp _wcsnicmp
#endif

#define lstrcpyW wcscpy
#define lstrcatW wcscat
#define lstrlenA(text) ((int)strlen(text))
#define lstrcpynW(to, from, room) (StringCchCopyW((to), (size_t)(room), (from)), (to))
#define lstrcpyn lstrcpynW
#define CompareString CompareStringW
#define lstrlen lstrlenW
#define lstrcmp lstrcmpW
#define lstrcmpi lstrcmpiW
#define lstrcpy lstrcpyW
#define lstrcat lstrcatW

/* Programs set a mode or a code page so that wide strings print correctly; here they always do, in UTF-8. */
#define _O_TEXT 0x4000
#define _O_BINARY 0x8000
#define _O_WTEXT 0x10000
#define _O_U16TEXT 0x20000
#define _O_U8TEXT 0x40000

static inline int _setmode(int file, int mode)
{
    (void)file;
    (void)mode;
    return _O_TEXT;
}

/* Wide strings are written to the console in UTF-8, like wprintf's output and in order with it. */
static inline BOOL WriteConsoleW(HANDLE console, LPCVOID text, DWORD units, LPDWORD written, LPVOID reserved)
{
    FILE *file = console == GetStdHandle(STD_ERROR_HANDLE) ? stderr : stdout;
    (void)reserved;
    if (written)
        *written = units;
    return fwprintf(file, L"%.*s", (int)units, (LPCWSTR)text) >= 0 && fflush(file) == 0;
}
#define WriteConsole WriteConsoleW

static inline BOOL SetConsoleOutputCP(UINT page)
{
    return page == CP_UTF8;
}

static inline int _wtoi(const wchar_t *text)
{
    return (int)wcstol(text, NULL, 10);
}

static inline LONG _wtol(const wchar_t *text)
{
    return (LONG)wcstol(text, NULL, 10);
}

static inline double _wtof(const wchar_t *text)
{
    return wcstod(text, NULL);
}

static inline LONGLONG _wtoi64(const wchar_t *text)
{
    return wcstoll(text, NULL, 10);
}

/* The narrow Windows functions: %lu is a DWORD, %S a wide string. These are function-like macros, so that attributes of
 * the same names are not replaced. */
#ifdef __cplusplus
#include <cinttypes>
#include <cstdio>
#include <cstdlib>
#include <cwchar>
namespace std {
using ::quorate_mbstowcs;
using ::quorate_mbtowc;
using ::quorate_wcstombs;
using ::quorate_wctomb;
using ::quorate_fprintf;
using ::quorate_printf;
using ::quorate_snprintf;
using ::quorate_sprintf;
using ::quorate_vfprintf;
using ::quorate_vprintf;
using ::quorate_vsnprintf;
using ::quorate_scanf;
using ::quorate_fscanf;
using ::quorate_sscanf;
using ::quorate_wscanf;
using ::quorate_fwscanf;
using ::quorate_swscanf;
}
#endif
#define printf(...) quorate_printf(__VA_ARGS__)
#define fprintf(...) quorate_fprintf(__VA_ARGS__)
#define sprintf(...) quorate_sprintf(__VA_ARGS__)
#define snprintf(...) quorate_snprintf(__VA_ARGS__)
#define _snprintf(...) quorate_snprintf(__VA_ARGS__)
#define vprintf(...) quorate_vprintf(__VA_ARGS__)
#define vfprintf(...) quorate_vfprintf(__VA_ARGS__)
#define vsnprintf(...) quorate_vsnprintf(__VA_ARGS__)
#define vsprintf(out, ...) quorate_vsnprintf(out, INT_MAX, __VA_ARGS__)

/* The scanf family: %lu is a DWORD here too. */
#define scanf(...) quorate_scanf(__VA_ARGS__)
#define fscanf(...) quorate_fscanf(__VA_ARGS__)
#define sscanf(...) quorate_sscanf(__VA_ARGS__)
#define wscanf(...) quorate_wscanf(__VA_ARGS__)
#define fwscanf(...) quorate_fwscanf(__VA_ARGS__)
#define swscanf(...) quorate_swscanf(__VA_ARGS__)

/* The conversion functions of stdlib.h. */
#define mbstowcs(...) quorate_mbstowcs(__VA_ARGS__)
#define wcstombs(...) quorate_wcstombs(__VA_ARGS__)
#define mbtowc(...) quorate_mbtowc(__VA_ARGS__)
#define wctomb(...) quorate_wctomb(__VA_ARGS__)

/* A long has 64 bits on Linux, so these macros would expand to "l". */
#undef PRId64
#undef PRIi64
#undef PRIu64
#undef PRIx64
#undef PRIX64
#undef PRIuPTR
#undef PRIxPTR
#undef PRIuMAX
#undef PRIdMAX
#define PRId64 "lld"
#define PRIi64 "lli"
#define PRIu64 "llu"
#define PRIx64 "llx"
#define PRIX64 "llX"
#define PRIuPTR "llu"
#define PRIxPTR "llx"
#define PRIuMAX "llu"
#define PRIdMAX "lld"

#ifdef __cplusplus
/* The entry point has C linkage, however many arguments it takes. */
extern "C" int wmain(int count, wchar_t **arguments);
int wmain() __asm__("wmain");
int wmain(int count, wchar_t **arguments, wchar_t **environment) __asm__("wmain");

template <size_t Room> int wcscpy_s(wchar_t (&to)[Room], const wchar_t *from)
{
    return wcscpy_s(to, Room, from);
}
template <size_t Room> int wcscat_s(wchar_t (&to)[Room], const wchar_t *from)
{
    return wcscat_s(to, Room, from);
}
template <size_t Room> int strcpy_s(char (&to)[Room], const char *from)
{
    return strcpy_s(to, Room, from);
}
template <size_t Room> int strcat_s(char (&to)[Room], const char *from)
{
    return strcat_s(to, Room, from);
}
template <size_t Room, typename... Arguments> int sprintf_s(char (&out)[Room], const char *format, Arguments... arguments)
{
    return sprintf_s(out, Room, format, arguments...);
}
template <size_t Room, typename... Arguments> int swprintf_s(wchar_t (&out)[Room], const wchar_t *format, Arguments... arguments)
{
    return swprintf_s(out, Room, format, arguments...);
}
#endif

#endif
