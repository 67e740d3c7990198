/* The string.h functions for UTF-16 strings, under the names that ../include/windows/wchar.h gives them. */
#include "text.h"
#include <errno.h>
#include <limits.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

size_t quorate_wcslen(const unit *text)
{
    const unit *end = text;
    while (*end)
        end++;
    return (size_t)(end - text);
}

size_t quorate_wcsnlen(const unit *text, size_t most)
{
    size_t length = 0;
    while (length < most && text[length])
        length++;
    return length;
}

unit *quorate_wmemcpy(unit *to, const unit *from, size_t units)
{
    return memcpy(to, from, units * sizeof *to);
}

unit *quorate_wmemmove(unit *to, const unit *from, size_t units)
{
    return memmove(to, from, units * sizeof *to);
}

unit *quorate_wmemset(unit *to, unit value, size_t units)
{
    for (size_t i = 0; i < units; i++)
        to[i] = value;
    return to;
}

int quorate_wmemcmp(const unit *one, const unit *other, size_t units)
{
    for (size_t i = 0; i < units; i++)
        if (one[i] != other[i])
            return one[i] < other[i] ? -1 : 1;
    return 0;
}

unit *quorate_wmemchr(const unit *text, unit wanted, size_t units)
{
    for (size_t i = 0; i < units; i++)
        if (text[i] == wanted)
            return (unit *)&text[i];
    return NULL;
}

unit *quorate_wcscpy(unit *to, const unit *from)
{
    return quorate_wmemcpy(to, from, quorate_wcslen(from) + 1);
}

/* Like strncpy, pads with zeros and writes no terminator if none fits. */
unit *quorate_wcsncpy(unit *to, const unit *from, size_t units)
{
    size_t length = quorate_wcsnlen(from, units);
    quorate_wmemcpy(to, from, length);
    quorate_wmemset(to + length, 0, units - length);
    return to;
}

unit *quorate_wcscat(unit *to, const unit *from)
{
    quorate_wcscpy(to + quorate_wcslen(to), from);
    return to;
}

unit *quorate_wcsncat(unit *to, const unit *from, size_t units)
{
    size_t length = quorate_wcsnlen(from, units);
    unit *end = to + quorate_wcslen(to);
    quorate_wmemcpy(end, from, length);
    end[length] = 0;
    return to;
}

unit *quorate_wcsdup(const unit *text)
{
    size_t units = quorate_wcslen(text) + 1;
    unit *copy = malloc(units * sizeof *copy);
    return copy ? quorate_wmemcpy(copy, text, units) : NULL;
}

/* Only ASCII letters are case-folded, as in the initial locale of Windows programs. */
static int folded(unit letter, bool folds)
{
    return folds && letter >= 'A' && letter <= 'Z' ? letter - 'A' + 'a' : letter;
}

static int compare(const unit *one, const unit *other, size_t most, bool folds)
{
    for (size_t i = 0; i < most; i++) {
        int left = folded(one[i], folds), right = folded(other[i], folds);
        if (left != right)
            return left < right ? -1 : 1;
        if (!left)
            return 0;
    }
    return 0;
}

int quorate_wcscmp(const unit *one, const unit *other)
{
    return compare(one, other, SIZE_MAX, false);
}

int quorate_wcsncmp(const unit *one, const unit *other, size_t units)
{
    return compare(one, other, units, false);
}

int quorate_wcsicmp(const unit *one, const unit *other)
{
    return compare(one, other, SIZE_MAX, true);
}

int quorate_wcsnicmp(const unit *one, const unit *other, size_t units)
{
    return compare(one, other, units, true);
}

unit *quorate_wcschr(const unit *text, unit wanted)
{
    return quorate_wmemchr(text, wanted, quorate_wcslen(text) + 1);
}

unit *quorate_wcsrchr(const unit *text, unit wanted)
{
    for (size_t i = quorate_wcslen(text) + 1; i > 0; i--)
        if (text[i - 1] == wanted)
            return (unit *)&text[i - 1];
    return NULL;
}

/* Counts the leading code units that are, or are not, in a set. */
static size_t span(const unit *text, const unit *set, bool are)
{
    size_t units = quorate_wcslen(set), length = 0;
    while (text[length] && (quorate_wmemchr(set, text[length], units) != NULL) == are)
        length++;
    return length;
}

size_t quorate_wcsspn(const unit *text, const unit *of)
{
    return span(text, of, true);
}

size_t quorate_wcscspn(const unit *text, const unit *of)
{
    return span(text, of, false);
}

unit *quorate_wcspbrk(const unit *text, const unit *wanted)
{
    text += span(text, wanted, false);
    return *text ? (unit *)text : NULL;
}

unit *quorate_wcsstr(const unit *text, const unit *wanted)
{
    size_t length = quorate_wcslen(wanted);
    for (;; text++) {
        if (!compare(text, wanted, length, false))
            return (unit *)text;
        if (!*text)
            return NULL;
    }
}

unit *quorate_wcstok(unit *text, const unit *separators, unit **rest)
{
    if (!text)
        text = *rest;
    text += span(text, separators, true);
    if (!*text) {
        *rest = text;
        return NULL;
    }
    *rest = text + span(text, separators, false);
    if (**rest)
        *(*rest)++ = 0;
    return text;
}

/* Copies the prefix of a string that may be a number, for libc's parsers: one byte per code unit. */
static char *ascii(const unit *text)
{
    size_t length = 0;
    while (text[length] && text[length] < 128)
        length++;
    char *copy = malloc(length + 1);
    if (copy) {
        for (size_t i = 0; i < length; i++)
            copy[i] = (char)text[i];
        copy[length] = 0;
    }
    return copy;
}

long long quorate_wcstoll(const unit *text, unit **end, int base)
{
    char *copy = ascii(text), *stop = copy;
    long long number = copy ? strtoll(copy, &stop, base) : 0;
    if (end)
        *end = (unit *)text + (stop - copy);
    free(copy);
    return number;
}

unsigned long long quorate_wcstoull(const unit *text, unit **end, int base)
{
    char *copy = ascii(text), *stop = copy;
    unsigned long long number = copy ? strtoull(copy, &stop, base) : 0;
    if (end)
        *end = (unit *)text + (stop - copy);
    free(copy);
    return number;
}

double quorate_wcstod(const unit *text, unit **end)
{
    char *copy = ascii(text), *stop = copy;
    double number = copy ? strtod(copy, &stop) : 0;
    if (end)
        *end = (unit *)text + (stop - copy);
    free(copy);
    return number;
}

long quorate_wcstol(const unit *text, unit **end, int base)
{
    long long number = quorate_wcstoll(text, end, base);
    if (number >= INT32_MIN && number <= INT32_MAX)
        return (long)number;
    errno = ERANGE;
    return number < 0 ? INT32_MIN : INT32_MAX;
}

/* A negative number is accepted and wraps modulo 2^32. */
unsigned long quorate_wcstoul(const unit *text, unit **end, int base)
{
    int before = errno;
    errno = 0;
    unsigned long long number = quorate_wcstoull(text, end, base);
    bool fits = !errno && (number <= UINT32_MAX || number > ULLONG_MAX - UINT32_MAX);
    errno = fits ? before : ERANGE;
    return fits ? (uint32_t)number : UINT32_MAX;
}

/* The functions that take a buffer size. A string that does not fit is an error and leaves the buffer empty. */
int quorate_wcscpy_s(unit *to, size_t room, const unit *from)
{
    if (!to || !room)
        return EINVAL;
    to[0] = 0;
    if (!from)
        return EINVAL;
    if (quorate_wcsnlen(from, room) == room)
        return ERANGE;
    quorate_wcscpy(to, from);
    return 0;
}

/* With SIZE_MAX (_TRUNCATE), copies as much as fits and returns STRUNCATE if it truncates. */
int quorate_wcsncpy_s(unit *to, size_t room, const unit *from, size_t most)
{
    const int truncated = 80;
    if (!to || !room || !from)
        return quorate_wcscpy_s(to, room, from);
    size_t length = quorate_wcsnlen(from, most < room ? most : room);
    bool fits = length < room;
    if (!fits)
        length = most == SIZE_MAX ? room - 1 : 0;
    quorate_wmemcpy(to, from, length);
    to[length] = 0;
    return fits ? 0 : most == SIZE_MAX ? truncated : ERANGE;
}

int quorate_wcscat_s(unit *to, size_t room, const unit *from)
{
    size_t length = to ? quorate_wcsnlen(to, room) : 0;
    if (!to || length == room)
        return EINVAL;
    int code = quorate_wcscpy_s(to + length, room - length, from);
    if (code)
        to[0] = 0;
    return code;
}

int quorate_wcsncat_s(unit *to, size_t room, const unit *from, size_t most)
{
    size_t length = to ? quorate_wcsnlen(to, room) : 0;
    if (!to || length == room)
        return EINVAL;
    int code = quorate_wcsncpy_s(to + length, room - length, from, most);
    if (code == EINVAL || code == ERANGE)
        to[0] = 0;
    return code;
}

/* Converts only ASCII letters, as in comparisons. */
unit *quorate_wcsupr(unit *text)
{
    for (unit *at = text; *at; at++)
        *at = *at >= 'a' && *at <= 'z' ? (unit)(*at - 'a' + 'A') : *at;
    return text;
}

unit *quorate_wcslwr(unit *text)
{
    for (unit *at = text; *at; at++)
        *at = (unit)folded(*at, true);
    return text;
}

/* Formats a number with the digits 0 to 9 and a to z. */
int quorate_ui64tow_s(unsigned long long number, unit *out, size_t room, int base)
{
    unit digits[64];
    size_t length = 0;
    if (!out || !room || base < 2 || base > 36)
        return EINVAL;
    do {
        int digit = (int)(number % (unsigned)base);
        digits[length++] = (unit)(digit < 10 ? '0' + digit : 'a' + digit - 10);
        number /= (unsigned)base;
    } while (number);
    out[0] = 0;
    if (length >= room)
        return ERANGE;
    for (size_t i = 0; i < length; i++)
        out[i] = digits[length - 1 - i];
    out[length] = 0;
    return 0;
}

/* Only base 10 has a minus sign; other bases print the two's complement in `bits` bits. */
int quorate_i64tow_s(long long number, unit *out, size_t room, int base, int bits)
{
    if (number < 0 && base == 10 && out && room > 1) {
        int code = quorate_ui64tow_s(0 - (unsigned long long)number, out + 1, room - 1, base);
        out[0] = code ? 0 : '-';
        return code;
    }
    return quorate_ui64tow_s(bits == 32 ? (uint32_t)number : (unsigned long long)number, out, room, base);
}

/* Decodes one character and reports its length in bytes; invalid input yields U+FFFD and length 1. */
static uint32_t decode(const uint8_t *text, size_t bytes, size_t *taken)
{
    static const uint32_t least[5] = {0, 0, 0x80, 0x800, 0x10000};
    size_t length = *text < 0x80 ? 1 : *text >= 0xF0 ? 4 : *text >= 0xE0 ? 3 : 2;
    uint32_t code = length == 1 ? *text : *text & (0x7Fu >> length);
    *taken = 1;
    if (length == 1)
        return code;
    if (*text < 0xC2 || *text > 0xF4 || length > bytes)
        return 0xFFFD;
    for (size_t i = 1; i < length; i++) {
        if ((text[i] & 0xC0) != 0x80)
            return 0xFFFD;
        code = code << 6 | (text[i] & 0x3F);
    }
    if (code < least[length] || code > 0x10FFFF)
        return 0xFFFD;
    *taken = length;
    return code;
}

size_t quorate_to_utf16(const char *text, size_t bytes, unit *out)
{
    size_t units = 0, taken;
    for (size_t at = 0; at < bytes; at += taken) {
        uint32_t code = decode((const uint8_t *)text + at, bytes - at, &taken);
        bool is_pair = code > 0xFFFF;
        if (out && is_pair) {
            out[units] = (unit)(0xD800 + ((code - 0x10000) >> 10));
            out[units + 1] = (unit)(0xDC00 + ((code - 0x10000) & 0x3FF));
        } else if (out) {
            out[units] = (unit)code;
        }
        units += is_pair ? 2 : 1;
    }
    return units;
}

size_t quorate_to_utf8(const unit *text, size_t units, char *out)
{
    size_t bytes = 0;
    for (size_t i = 0; i < units; i++) {
        uint32_t code = text[i];
        if (code >= 0xD800 && code < 0xDC00 && i + 1 < units && text[i + 1] >= 0xDC00 && text[i + 1] < 0xE000)
            code = 0x10000 + ((code - 0xD800) << 10) + (text[++i] - 0xDC00u);
        size_t length = code < 0x80 ? 1 : code < 0x800 ? 2 : code < 0x10000 ? 3 : 4;
        static const uint8_t first[5] = {0, 0, 0xC0, 0xE0, 0xF0};
        if (out) {
            for (size_t at = length - 1; at > 0; at--, code >>= 6)
                out[bytes + at] = (char)(0x80 | (code & 0x3F));
            out[bytes] = (char)(first[length] | code);
        }
        bytes += length;
    }
    return bytes;
}

char *quorate_utf8_copy(const unit *text)
{
    size_t units = quorate_wcslen(text), bytes = quorate_to_utf8(text, units, NULL);
    char *copy = malloc(bytes + 1);
    if (copy) {
        quorate_to_utf8(text, units, copy);
        copy[bytes] = 0;
    }
    return copy;
}

unit *quorate_utf16_copy(const char *text)
{
    size_t bytes = strlen(text), units = quorate_to_utf16(text, bytes, NULL);
    unit *copy = malloc((units + 1) * sizeof *copy);
    if (copy) {
        quorate_to_utf16(text, bytes, copy);
        copy[units] = 0;
    }
    return copy;
}
