/* Narrow string functions that take a buffer size: those of strsafe.h, and those whose names end in _s. */
#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>

typedef int32_t result;

int quorate_vsnprintf(char *out, size_t room, const char *format, va_list arguments);

static const result OK = 0;
static const result TOO_LONG = (result)0x8007007A, INVALID = (result)0x80070057;

/* With SIZE_MAX (_TRUNCATE), copies as much as fits and returns STRUNCATE if it truncates. */
int quorate_strncpy_s(char *to, size_t room, const char *from, size_t most)
{
    const int truncated = 80;
    if (!to || !room)
        return EINVAL;
    to[0] = 0;
    if (!from)
        return EINVAL;
    size_t length = strnlen(from, most < room ? most : room);
    int code = length < room ? 0 : most == SIZE_MAX ? truncated : ERANGE;
    if (code == truncated)
        length = room - 1;
    else if (code)
        return code;
    memcpy(to, from, length);
    to[length] = 0;
    return code;
}

int quorate_strcpy_s(char *to, size_t room, const char *from)
{
    return quorate_strncpy_s(to, room, from, SIZE_MAX - 1);
}

int quorate_strcat_s(char *to, size_t room, const char *from)
{
    size_t length = to ? strnlen(to, room) : 0;
    if (!to || length == room)
        return EINVAL;
    int code = quorate_strcpy_s(to + length, room - length, from);
    if (code)
        to[0] = 0;
    return code;
}

/* Zeroes the destination if the data does not fit. */
int quorate_memcpy_s(void *to, size_t room, const void *from, size_t bytes)
{
    if (!bytes)
        return 0;
    if (!to || !from || bytes > room) {
        if (to)
            memset(to, 0, room);
        return to && from ? ERANGE : EINVAL;
    }
    memmove(to, from, bytes);
    return 0;
}

/* Writes at most `most` bytes, or with SIZE_MAX as many as fit. Returns -1 if truncated. */
int quorate_vsnprintf_s(char *out, size_t room, size_t most, const char *format, va_list arguments)
{
    size_t usable = most < room ? most + 1 : room;
    int bytes = quorate_vsnprintf(out, usable, format, arguments);
    if (bytes >= 0 && (size_t)bytes < usable)
        return bytes;
    if (room && (bytes < 0 || (most >= room && most != SIZE_MAX)))
        out[0] = 0;
    return -1;
}

int quorate_snprintf_s(char *out, size_t room, size_t most, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int bytes = quorate_vsnprintf_s(out, room, most, format, arguments);
    va_end(arguments);
    return bytes;
}

/* Copies as much as fits, plus a terminator. */
result quorate_StringCchCopyA(char *to, size_t room, const char *from)
{
    if (!room || room > INT_MAX)
        return INVALID;
    size_t length = strnlen(from, room), fitting = length < room ? length : room - 1;
    memcpy(to, from, fitting);
    to[fitting] = 0;
    return length < room ? OK : TOO_LONG;
}

result quorate_StringCchCatA(char *to, size_t room, const char *from)
{
    size_t length = room > INT_MAX ? room : strnlen(to, room);
    return length == room ? INVALID : quorate_StringCchCopyA(to + length, room - length, from);
}

result quorate_StringCchLengthA(const char *text, size_t most, size_t *length)
{
    size_t bytes = text && most <= INT_MAX ? strnlen(text, most) : most;
    if (length)
        *length = bytes < most ? bytes : 0;
    return bytes < most ? OK : INVALID;
}

result quorate_StringCchVPrintfA(char *out, size_t room, const char *format, va_list arguments)
{
    if (!room || room > INT_MAX)
        return INVALID;
    int bytes = quorate_vsnprintf(out, room, format, arguments);
    return bytes < 0 ? INVALID : (size_t)bytes < room ? OK : TOO_LONG;
}
