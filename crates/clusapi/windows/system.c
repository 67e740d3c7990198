/* The Windows system functions that cluster programs use and libclusapi does not provide, under their own names. */
#include "../include/clusapi.h"
#include "text.h"
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

enum { INVALID_FLAGS = 1004, NO_TRANSLATION = 1113 };
enum { PRECOMPOSED = 1, REFUSES_BYTES = 8, REFUSES_UNITS = 0x80 };
enum { DEFAULT_PAGE = 0, THREAD_PAGE = 3, UTF8_PAGE = 65001 };

/* Rust programs use these too, so libclusapi has them. */
uint64_t quorate_GetTickCount64(void);
void quorate_Sleep(uint32_t milliseconds);
BOOL quorate_GetComputerNameW(WCHAR *buffer, uint32_t *length);
BOOL quorate_GetComputerNameExW(int format, WCHAR *buffer, uint32_t *length);

uint64_t GetTickCount64(void) { return quorate_GetTickCount64(); }
void Sleep(uint32_t milliseconds) { quorate_Sleep(milliseconds); }
BOOL GetComputerNameW(WCHAR *buffer, uint32_t *length) { return quorate_GetComputerNameW(buffer, length); }
BOOL GetComputerNameExW(int format, WCHAR *buffer, uint32_t *length) { return quorate_GetComputerNameExW(format, buffer, length); }

/* Both constants are in units of 100 ns; Windows counts from 1601. */
static const uint64_t SECOND = 10000000, UNIX_EPOCH = 116444736000000000;

static void put_ticks(uint64_t ticks, FILETIME *time)
{
    time->dwLowDateTime = (uint32_t)ticks;
    time->dwHighDateTime = (uint32_t)(ticks >> 32);
}

void GetSystemTimeAsFileTime(FILETIME *time)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    put_ticks(UNIX_EPOCH + (uint64_t)now.tv_sec * SECOND + (uint64_t)now.tv_nsec / 100, time);
}

static void put_parts(const struct tm *from, uint64_t ticks, SYSTEMTIME *parts)
{
    parts->wYear = (uint16_t)(from->tm_year + 1900);
    parts->wMonth = (uint16_t)(from->tm_mon + 1);
    parts->wDayOfWeek = (uint16_t)from->tm_wday;
    parts->wDay = (uint16_t)from->tm_mday;
    parts->wHour = (uint16_t)from->tm_hour;
    parts->wMinute = (uint16_t)from->tm_min;
    parts->wSecond = (uint16_t)from->tm_sec;
    parts->wMilliseconds = (uint16_t)(ticks % SECOND / 10000);
}

static BOOL divide(const FILETIME *time, struct tm *(*by)(const time_t *, struct tm *), SYSTEMTIME *parts)
{
    uint64_t ticks = (uint64_t)time->dwHighDateTime << 32 | time->dwLowDateTime;
    time_t seconds = (time_t)(ticks / SECOND) - (time_t)(UNIX_EPOCH / SECOND);
    struct tm divided;
    if (ticks > INT64_MAX || !by(&seconds, &divided)) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    put_parts(&divided, ticks, parts);
    return TRUE;
}

BOOL FileTimeToSystemTime(const FILETIME *time, SYSTEMTIME *parts)
{
    return divide(time, gmtime_r, parts);
}

/* Uses the UTC offset of the given time, not the current one. */
BOOL FileTimeToLocalFileTime(const FILETIME *time, FILETIME *local)
{
    uint64_t ticks = (uint64_t)time->dwHighDateTime << 32 | time->dwLowDateTime;
    time_t seconds = (time_t)(ticks / SECOND) - (time_t)(UNIX_EPOCH / SECOND);
    struct tm divided;
    if (ticks > INT64_MAX || !localtime_r(&seconds, &divided)) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    put_ticks(ticks + (uint64_t)(divided.tm_gmtoff * (int64_t)SECOND), local);
    return TRUE;
}

BOOL SystemTimeToFileTime(const SYSTEMTIME *parts, FILETIME *time)
{
    struct tm wanted = {
        .tm_year = parts->wYear - 1900,
        .tm_mon = parts->wMonth - 1,
        .tm_mday = parts->wDay,
        .tm_hour = parts->wHour,
        .tm_min = parts->wMinute,
        .tm_sec = parts->wSecond,
    };
    struct tm divided = wanted;
    int64_t seconds = timegm(&divided) + (int64_t)(UNIX_EPOCH / SECOND);
    /* Reject dates that do not exist, such as 30 February. */
    if (divided.tm_mday != wanted.tm_mday || divided.tm_mon != wanted.tm_mon || divided.tm_min != wanted.tm_min || parts->wMilliseconds > 999 || seconds < 0) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    put_ticks((uint64_t)seconds * SECOND + parts->wMilliseconds * 10000u, time);
    return TRUE;
}

void GetSystemTime(SYSTEMTIME *now)
{
    FILETIME time;
    GetSystemTimeAsFileTime(&time);
    divide(&time, gmtime_r, now);
}

void GetLocalTime(SYSTEMTIME *now)
{
    FILETIME time;
    GetSystemTimeAsFileTime(&time);
    divide(&time, localtime_r, now);
}

/* The only code page is UTF-8. */
static BOOL is_known(uint32_t page, uint32_t flags)
{
    if (page != DEFAULT_PAGE && page != THREAD_PAGE && page != UTF8_PAGE)
        SetLastError(ERROR_INVALID_PARAMETER);
    else if (flags)
        SetLastError(INVALID_FLAGS);
    else
        return TRUE;
    return FALSE;
}

/* Returns whether a string survives a round trip through the other encoding. */
static BOOL is_whole(const char *text, size_t bytes)
{
    size_t units = quorate_to_utf16(text, bytes, NULL);
    unit *wide = malloc((units + 1) * sizeof *wide);
    char *back = malloc(bytes + 1);
    BOOL is_same = wide && back && quorate_to_utf16(text, bytes, wide) == units && quorate_to_utf8(wide, units, NULL) == bytes;
    is_same = is_same && quorate_to_utf8(wide, units, back) == bytes && !memcmp(text, back, bytes);
    free(wide);
    free(back);
    return is_same;
}

static BOOL has_half_a_pair(const WCHAR *text, size_t units)
{
    for (size_t i = 0; i < units; i++) {
        if ((text[i] & 0xFC00) == 0xD800 && i + 1 < units && (text[i + 1] & 0xFC00) == 0xDC00)
            i++;
        else if ((text[i] & 0xF800) == 0xD800)
            return TRUE;
    }
    return FALSE;
}

int MultiByteToWideChar(uint32_t page, uint32_t flags, const char *text, int bytes, WCHAR *out, int room)
{
    if (!is_known(page, flags & ~(uint32_t)(PRECOMPOSED | REFUSES_BYTES)))
        return 0;
    size_t length = bytes < 0 ? strlen(text) + 1 : (size_t)bytes, units = quorate_to_utf16(text, length, NULL);
    if (flags & REFUSES_BYTES && !is_whole(text, length)) {
        SetLastError(NO_TRANSLATION);
        return 0;
    }
    if (room && units > (size_t)room) {
        SetLastError(ERROR_INSUFFICIENT_BUFFER);
        return 0;
    }
    return (int)(room ? quorate_to_utf16(text, length, out) : units);
}

int WideCharToMultiByte(uint32_t page, uint32_t flags, const WCHAR *text, int units, char *out, int room, const char *other, BOOL *has_used_other)
{
    if (!is_known(page, flags & ~(uint32_t)REFUSES_UNITS))
        return 0;
    if (other || has_used_other) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return 0;
    }
    size_t length = units < 0 ? quorate_wcslen(text) + 1 : (size_t)units, bytes = quorate_to_utf8(text, length, NULL);
    if (flags & REFUSES_UNITS && has_half_a_pair(text, length)) {
        SetLastError(NO_TRANSLATION);
        return 0;
    }
    if (room && bytes > (size_t)room) {
        SetLastError(ERROR_INSUFFICIENT_BUFFER);
        return 0;
    }
    return (int)(room ? quorate_to_utf8(text, length, out) : bytes);
}
