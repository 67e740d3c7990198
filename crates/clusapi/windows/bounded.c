/* Wide string functions that take a buffer size: those of strsafe.h, and those whose names end in _s. */
#include "text.h"
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

typedef int32_t result;

int quorate_vsnwprintf(unit *out, size_t room, const unit *format, va_list arguments);
int quorate_vswprintf(unit *out, size_t room, const unit *format, va_list arguments);
int quorate_vsnprintf(char *out, size_t room, const char *format, va_list arguments);
size_t quorate_wcsnlen(const unit *text, size_t most);
unit *quorate_wmemcpy(unit *to, const unit *from, size_t units);

static const result OK = 0;
static const result TOO_LONG = (result)0x8007007A, INVALID = (result)0x80070057;

/* Copies as much as fits, plus a terminator. */
result quorate_StringCchCopyW(unit *to, size_t room, const unit *from)
{
    if (!room || room > INT_MAX)
        return INVALID;
    size_t length = quorate_wcsnlen(from, room), fitting = length < room ? length : room - 1;
    quorate_wmemcpy(to, from, fitting);
    to[fitting] = 0;
    return length < room ? OK : TOO_LONG;
}

result quorate_StringCchCatW(unit *to, size_t room, const unit *from)
{
    size_t length = room > INT_MAX ? room : quorate_wcsnlen(to, room);
    return length == room ? INVALID : quorate_StringCchCopyW(to + length, room - length, from);
}

/* Copies at most the given number of code units from `from`. */
result quorate_StringCchCopyNW(unit *to, size_t room, const unit *from, size_t most)
{
    if (!room || room > INT_MAX)
        return INVALID;
    size_t wanted = quorate_wcsnlen(from, most < room ? most : room), fitting = wanted < room ? wanted : room - 1;
    quorate_wmemcpy(to, from, fitting);
    to[fitting] = 0;
    return wanted < room ? OK : TOO_LONG;
}

result quorate_StringCchCatNW(unit *to, size_t room, const unit *from, size_t most)
{
    size_t length = room > INT_MAX ? room : quorate_wcsnlen(to, room);
    return length == room ? INVALID : quorate_StringCchCopyNW(to + length, room - length, from, most);
}

result quorate_StringCchLengthW(const unit *text, size_t most, size_t *length)
{
    size_t units = text && most <= INT_MAX ? quorate_wcsnlen(text, most) : most;
    if (length)
        *length = units < most ? units : 0;
    return units < most ? OK : INVALID;
}

result quorate_StringCchVPrintfW(unit *out, size_t room, const unit *format, va_list arguments)
{
    if (!room || room > INT_MAX)
        return INVALID;
    int units = quorate_vsnwprintf(out, room, format, arguments);
    return units < 0 ? INVALID : (size_t)units < room ? OK : TOO_LONG;
}

result quorate_StringCchPrintfW(unit *out, size_t room, const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    result code = quorate_StringCchVPrintfW(out, room, format, arguments);
    va_end(arguments);
    return code;
}

/* Returns -1 and an empty string if the output does not fit. */
int quorate_vswprintf_s(unit *out, size_t room, const unit *format, va_list arguments)
{
    int units = quorate_vswprintf(out, room, format, arguments);
    if (units < 0 && room)
        out[0] = 0;
    return units;
}

int quorate_swprintf_s(unit *out, size_t room, const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int units = quorate_vswprintf_s(out, room, format, arguments);
    va_end(arguments);
    return units;
}

/* Converts as much as fits, plus a terminator if that fits too. Without `out`, returns the full length. */
size_t quorate_mbstowcs(unit *out, const char *text, size_t room)
{
    unit *copy = quorate_utf16_copy(text);
    size_t length = copy ? quorate_wcslen(copy) : SIZE_MAX;
    if (copy && out) {
        quorate_wmemcpy(out, copy, length < room ? length + 1 : room);
        length = length < room ? length : room;
    }
    free(copy);
    return length;
}

/* Like quorate_mbstowcs, but to UTF-8; never writes a partial character. */
size_t quorate_wcstombs(char *out, const unit *text, size_t room)
{
    char *copy = quorate_utf8_copy(text);
    size_t length = copy ? strlen(copy) : SIZE_MAX;
    if (copy && out) {
        size_t fitting = length < room ? length + 1 : room;
        while (length >= room && fitting && (copy[fitting] & 0xC0) == 0x80)
            fitting--;
        memcpy(out, copy, fitting);
        length = length < room ? length : fitting;
    }
    free(copy);
    return length;
}

/* Computes how much of a string, excluding the terminator, goes into a buffer of size `room` when at most `most` is
 * wanted. SIZE_MAX (_TRUNCATE) means as much as fits; without `out`, the whole string counts. Returns the error
 * code. */
static int allot(const void *out, size_t room, size_t length, size_t most, size_t *fitting)
{
    const int truncated = 80;
    *fitting = out && most < length ? most : length;
    if (!out || *fitting < room)
        return 0;
    *fitting = room && most == SIZE_MAX ? room - 1 : 0;
    return most == SIZE_MAX ? truncated : ERANGE;
}

/* `made` includes the terminator. */
int quorate_mbstowcs_s(size_t *made, unit *out, size_t room, const char *text, size_t most)
{
    size_t fitting;
    int code = allot(out, room, quorate_mbstowcs(NULL, text, 0), most, &fitting);
    if (out && room) {
        quorate_mbstowcs(out, text, fitting);
        out[fitting] = 0;
    }
    if (made)
        *made = code == ERANGE ? 0 : fitting + 1;
    return code;
}

int quorate_wcstombs_s(size_t *made, char *out, size_t room, const unit *text, size_t most)
{
    size_t fitting;
    int code = allot(out, room, quorate_wcstombs(NULL, text, 0), most, &fitting);
    if (out && room) {
        fitting = quorate_wcstombs(out, text, fitting);
        out[fitting] = 0;
    }
    if (made)
        *made = code == ERANGE ? 0 : fitting + 1;
    return code;
}

/* Callers must provide a buffer of 1024 code units. */
int quorate_wsprintfW(unit *out, const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int units = quorate_vswprintf(out, 1024, format, arguments);
    va_end(arguments);
    return units;
}

int quorate_sprintf_s(char *out, size_t room, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int bytes = quorate_vsnprintf(out, room, format, arguments);
    va_end(arguments);
    if (bytes >= 0 && (size_t)bytes < room)
        return bytes;
    if (room)
        out[0] = 0;
    return -1;
}

/* Writes at most `most` code units, or with SIZE_MAX (_TRUNCATE) as many as fit. Returns -1 if truncated. */
int quorate_vsnwprintf_s(unit *out, size_t room, size_t most, const unit *format, va_list arguments)
{
    int units = quorate_vswprintf(out, most < room ? most + 1 : room, format, arguments);
    if (units < 0 && room && most >= room && most != SIZE_MAX)
        out[0] = 0;
    return units;
}

int quorate_snwprintf_s(unit *out, size_t room, size_t most, const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int units = quorate_vsnwprintf_s(out, room, most, format, arguments);
    va_end(arguments);
    return units;
}

int quorate_vscwprintf(const unit *format, va_list arguments)
{
    return quorate_vsnwprintf(NULL, 0, format, arguments);
}

int quorate_scwprintf(const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int units = quorate_vscwprintf(format, arguments);
    va_end(arguments);
    return units;
}

size_t quorate_wcsnlen_s(const unit *text, size_t most)
{
    return text ? quorate_wcsnlen(text, most) : 0;
}

/* Truncates a message that does not fit. */
int quorate_strerror_s(char *out, size_t room, int error)
{
    if (!out || !room)
        return EINVAL;
    snprintf(out, room, "%s", strerror(error));
    return 0;
}

int quorate_wcserror_s(unit *out, size_t room, int error)
{
    char text[256];
    if (!out || !room || quorate_strerror_s(text, sizeof text, error))
        return EINVAL;
    size_t units = quorate_to_utf16(text, strlen(text), NULL);
    unit *whole = quorate_utf16_copy(text);
    if (!whole)
        return ENOMEM;
    size_t fitting = units < room ? units : room - 1;
    quorate_wmemcpy(out, whole, fitting);
    out[fitting] = 0;
    free(whole);
    return 0;
}

int quorate_fopen_s(FILE **file, const char *name, const char *mode)
{
    if (!file || !name || !mode)
        return EINVAL;
    *file = fopen(name, mode);
    return *file ? 0 : errno;
}

/* The size includes the terminator, and is 0 if the variable does not exist. */
int quorate_getenv_s(size_t *size, char *out, size_t room, const char *name)
{
    if (!size || !name || (room && !out))
        return EINVAL;
    const char *value = getenv(name);
    *size = value ? strlen(value) + 1 : 0;
    if (room)
        out[0] = 0;
    if (!value || !room)
        return 0;
    if (*size > room)
        return ERANGE;
    memcpy(out, value, *size);
    return 0;
}
