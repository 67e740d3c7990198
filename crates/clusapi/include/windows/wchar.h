/* The C library's wide-character functions for the 16-bit characters of Windows: libc expects 32 bits and silently
 * returns wrong lengths. Calls by libc's names resolve to libclusapi-windows.a, and the compiler rejects functions that
 * it lacks. std::wstring calls these functions too. */
#ifndef QUORATE_WCHAR_H
#define QUORATE_WCHAR_H

#if __SIZEOF_WCHAR_T__ != 2
#error "Windows has wide characters of 16 bits: compile with -fshort-wchar, or with $(pkg-config --cflags clusapi-windows)"
/* Ends the compilation, because a hundred errors would follow. */
#include "nothing without -fshort-wchar"
#endif

#pragma GCC system_header
#include <features.h>

/* libc defines the size-checking variants and the names for C++; both must be replaced by ours. */
#pragma push_macro("__USE_FORTIFY_LEVEL")
#undef __USE_FORTIFY_LEVEL
#define __USE_FORTIFY_LEVEL 0
#define __asm(name) __asm__("quorate_" name)
#include_next <wchar.h>
#undef __asm
#pragma pop_macro("__USE_FORTIFY_LEVEL")

/* WEOF has 16 bits too, so that it compares equal when stored in a wchar_t. */
#undef WEOF
#define WEOF 0xFFFFu

#define QUORATE_NAMED(name) __asm__("quorate_" #name)
#ifdef __cplusplus
#define QUORATE_SILENT __THROW
#else
#define QUORATE_SILENT
#endif
#define QUORATE_OURS(name) QUORATE_SILENT QUORATE_NAMED(name)
#define QUORATE_REFUSED __attribute__((error("this function of the C library is not for wide characters of 16 bits")))

#ifdef __cplusplus
extern "C" {
#else
wchar_t *wcschr(const wchar_t *text, wchar_t wanted) QUORATE_NAMED(wcschr);
wchar_t *wcsrchr(const wchar_t *text, wchar_t wanted) QUORATE_NAMED(wcsrchr);
wchar_t *wcspbrk(const wchar_t *text, const wchar_t *wanted) QUORATE_NAMED(wcspbrk);
wchar_t *wcsstr(const wchar_t *text, const wchar_t *wanted) QUORATE_NAMED(wcsstr);
wchar_t *wmemchr(const wchar_t *text, wchar_t wanted, size_t units) QUORATE_NAMED(wmemchr);
#endif

size_t wcslen(const wchar_t *text) QUORATE_OURS(wcslen);
size_t wcsnlen(const wchar_t *text, size_t most) QUORATE_OURS(wcsnlen);
wchar_t *wcscpy(wchar_t *to, const wchar_t *from) QUORATE_OURS(wcscpy);
wchar_t *wcsncpy(wchar_t *to, const wchar_t *from, size_t units) QUORATE_OURS(wcsncpy);
wchar_t *wcscat(wchar_t *to, const wchar_t *from) QUORATE_OURS(wcscat);
wchar_t *wcsncat(wchar_t *to, const wchar_t *from, size_t units) QUORATE_OURS(wcsncat);
int wcscmp(const wchar_t *one, const wchar_t *other) QUORATE_OURS(wcscmp);
int wcsncmp(const wchar_t *one, const wchar_t *other, size_t units) QUORATE_OURS(wcsncmp);
int wcscasecmp(const wchar_t *one, const wchar_t *other) QUORATE_OURS(wcsicmp);
int wcsncasecmp(const wchar_t *one, const wchar_t *other, size_t units) QUORATE_OURS(wcsnicmp);
size_t wcsspn(const wchar_t *text, const wchar_t *of) QUORATE_OURS(wcsspn);
size_t wcscspn(const wchar_t *text, const wchar_t *of) QUORATE_OURS(wcscspn);
wchar_t *wcstok(wchar_t *text, const wchar_t *separators, wchar_t **rest) QUORATE_OURS(wcstok);
wchar_t *wcsdup(const wchar_t *text) QUORATE_OURS(wcsdup);
int wmemcmp(const wchar_t *one, const wchar_t *other, size_t units) QUORATE_OURS(wmemcmp);
wchar_t *wmemcpy(wchar_t *to, const wchar_t *from, size_t units) QUORATE_OURS(wmemcpy);
wchar_t *wmemmove(wchar_t *to, const wchar_t *from, size_t units) QUORATE_OURS(wmemmove);
wchar_t *wmemset(wchar_t *to, wchar_t unit, size_t units) QUORATE_OURS(wmemset);

/* A long has 32 bits on Windows: out-of-range values are clamped to its maximum or minimum. */
long wcstol(const wchar_t *text, wchar_t **end, int base) QUORATE_OURS(wcstol);
unsigned long wcstoul(const wchar_t *text, wchar_t **end, int base) QUORATE_OURS(wcstoul);
__extension__ long long wcstoll(const wchar_t *text, wchar_t **end, int base) QUORATE_OURS(wcstoll);
__extension__ unsigned long long wcstoull(const wchar_t *text, wchar_t **end, int base) QUORATE_OURS(wcstoull);
double wcstod(const wchar_t *text, wchar_t **end) QUORATE_OURS(wcstod);

int wprintf(const wchar_t *format, ...) QUORATE_NAMED(wprintf);
int fwprintf(__FILE *file, const wchar_t *format, ...) QUORATE_NAMED(fwprintf);
int swprintf(wchar_t *out, size_t room, const wchar_t *format, ...) QUORATE_OURS(swprintf);
int vwprintf(const wchar_t *format, __builtin_va_list arguments) QUORATE_NAMED(vwprintf);
int vfwprintf(__FILE *file, const wchar_t *format, __builtin_va_list arguments) QUORATE_NAMED(vfwprintf);
int vswprintf(wchar_t *out, size_t room, const wchar_t *format, __builtin_va_list arguments) QUORATE_OURS(vswprintf);
int fputws(const wchar_t *text, __FILE *file) QUORATE_NAMED(fputws);
wint_t fputwc(wchar_t unit, __FILE *file) QUORATE_NAMED(fputwc);
wint_t putwc(wchar_t unit, __FILE *file) QUORATE_NAMED(fputwc);
wint_t putwchar(wchar_t unit) QUORATE_NAMED(putwchar);
wchar_t *fgetws(wchar_t *out, int room, __FILE *file) QUORATE_NAMED(fgetws);
wint_t fgetwc(__FILE *file) QUORATE_NAMED(fgetwc);
wint_t getwc(__FILE *file) QUORATE_NAMED(fgetwc);
wint_t getwchar(void) QUORATE_NAMED(getwchar);
wint_t ungetwc(wint_t unit, __FILE *file) QUORATE_NAMED(ungetwc);

QUORATE_REFUSED int wscanf(const wchar_t *format, ...);
QUORATE_REFUSED int fwscanf(__FILE *file, const wchar_t *format, ...);
QUORATE_REFUSED int swscanf(const wchar_t *text, const wchar_t *format, ...) QUORATE_SILENT;
QUORATE_REFUSED int wcscoll(const wchar_t *one, const wchar_t *other) QUORATE_SILENT;
QUORATE_REFUSED size_t wcsftime(wchar_t *out, size_t room, const wchar_t *format, const struct tm *time) QUORATE_SILENT;
QUORATE_REFUSED size_t mbsrtowcs(wchar_t *out, const char **text, size_t room, mbstate_t *state) QUORATE_SILENT;
QUORATE_REFUSED size_t wcsrtombs(char *out, const wchar_t **text, size_t room, mbstate_t *state) QUORATE_SILENT;
QUORATE_REFUSED size_t mbrtowc(wchar_t *out, const char *text, size_t bytes, mbstate_t *state) QUORATE_SILENT;
QUORATE_REFUSED size_t wcrtomb(char *out, wchar_t unit, mbstate_t *state) QUORATE_SILENT;
QUORATE_REFUSED wchar_t *wcpcpy(wchar_t *to, const wchar_t *from) QUORATE_SILENT;
QUORATE_REFUSED wchar_t *wcpncpy(wchar_t *to, const wchar_t *from, size_t units) QUORATE_SILENT;
QUORATE_REFUSED wchar_t *wmempcpy(wchar_t *to, const wchar_t *from, size_t units) QUORATE_SILENT;
QUORATE_REFUSED float wcstof(const wchar_t *text, wchar_t **end) QUORATE_SILENT;
QUORATE_REFUSED long double wcstold(const wchar_t *text, wchar_t **end) QUORATE_SILENT;

#ifdef __cplusplus
}
#endif

#endif
