/* The printf family as on Windows: %s is wide in the wide functions and narrow in the others, %S the other way round; h
 * means narrow, l and w wide; a long has 32 bits, I64 means 64. Files are written in UTF-8. */
#include "format.h"
#include "text.h"
#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The output so far, in UTF-8, and the remaining arguments. */
struct printer {
    char *text;
    size_t length, room;
    bool is_wide, has_failed;
    va_list arguments;
};

struct directive {
    char flags[6];
    int width, precision;
    enum size size;
    char kind;
};

/* Reserves space for `bytes` more bytes and a terminator; returns null if out of memory. */
static char *more(struct printer *printer, size_t bytes)
{
    if (printer->has_failed)
        return NULL;
    if (printer->length + bytes >= printer->room) {
        size_t room = (printer->length + bytes + 1) * 2;
        char *text = realloc(printer->text, room);
        if (!text) {
            printer->has_failed = true;
            return NULL;
        }
        printer->text = text;
        printer->room = room;
    }
    return printer->text + printer->length;
}

static void put(struct printer *printer, const char *text, size_t bytes)
{
    char *to = more(printer, bytes);
    if (to) {
        memcpy(to, text, bytes);
        printer->length += bytes;
    }
}

static void pad(struct printer *printer, size_t count)
{
    char *to = more(printer, count);
    if (to) {
        memset(to, ' ', count);
        printer->length += count;
    }
}

/* Appends a UTF-8 string with the given character count, padded to the field width. */
static void put_text(struct printer *printer, const struct directive *directive, const char *text, size_t bytes, size_t characters)
{
    size_t width = (size_t)directive->width, missing = width > characters ? width - characters : 0;
    bool is_left = strchr(directive->flags, '-') != NULL;
    if (!is_left)
        pad(printer, missing);
    put(printer, text, bytes);
    if (is_left)
        pad(printer, missing);
}

static void put_wide(struct printer *printer, const struct directive *directive, const unit *text, size_t units)
{
    size_t bytes = quorate_to_utf8(text, units, NULL);
    char *copy = malloc(bytes + 1);
    if (!copy) {
        printer->has_failed = true;
        return;
    }
    quorate_to_utf8(text, units, copy);
    put_text(printer, directive, copy, bytes, units);
    free(copy);
}

static void put_string(struct printer *printer, const struct directive *directive, bool is_wide)
{
    size_t most = directive->precision < 0 ? SIZE_MAX : (size_t)directive->precision, length = 0;
    const void *text = va_arg(printer->arguments, const void *);
    if (!text) {
        put_text(printer, directive, "(null)", most < 6 ? most : 6, most < 6 ? most : 6);
    } else if (is_wide) {
        while (length < most && ((const unit *)text)[length])
            length++;
        put_wide(printer, directive, text, length);
    } else {
        length = strnlen(text, most);
        put_text(printer, directive, text, length, quorate_to_utf16(text, length, NULL));
    }
}

static void put_character(struct printer *printer, const struct directive *directive, bool is_wide)
{
    int value = va_arg(printer->arguments, int);
    unit wide = (unit)value;
    char narrow = (char)value;
    if (is_wide)
        put_wide(printer, directive, &wide, 1);
    else
        put_text(printer, directive, &narrow, 1, 1);
}

/* Formats a number with libc; its type is a 64-bit integer, double or long double. */
static void put_number(struct printer *printer, const struct directive *directive, const char *type, ...)
{
    char format[32];
    va_list numbers;
    snprintf(format, sizeof format, "%%%s*.*%s%c", directive->flags, type, directive->kind);
    for (int round = 0; round < 2; round++) {
        size_t room = round ? printer->room - printer->length : 0;
        char *to = round ? printer->text + printer->length : NULL;
        va_start(numbers, type);
        int bytes = vsnprintf(to, room, format, numbers);
        va_end(numbers);
        if (bytes < 0 || !more(printer, (size_t)bytes)) {
            printer->has_failed = true;
            return;
        }
        printer->length += round ? (size_t)bytes : 0;
    }
}

static void put_integer(struct printer *printer, const struct directive *directive)
{
    bool is_signed = directive->kind == 'd' || directive->kind == 'i';
    uint64_t number;
    if (directive->size == INT64_SIZE)
        number = va_arg(printer->arguments, uint64_t);
    else
        number = va_arg(printer->arguments, unsigned);
    if (directive->size == BYTE_SIZE)
        number = is_signed ? (uint64_t)(int8_t)number : (uint8_t)number;
    else if (directive->size == SHORT_SIZE)
        number = is_signed ? (uint64_t)(int16_t)number : (uint16_t)number;
    else if (directive->size != INT64_SIZE && is_signed)
        number = (uint64_t)(int32_t)number;
    put_number(printer, directive, "ll", directive->width, directive->precision, number);
}

static void put_argument(struct printer *printer, struct directive *directive)
{
    bool is_other = directive->kind == 'S' || directive->kind == 'C', is_wide = printer->is_wide != is_other;
    if (directive->size == SHORT_SIZE)
        is_wide = false;
    else if (directive->size == LONG_SIZE || directive->size == WIDE_SIZE)
        is_wide = true;
    switch (directive->kind) {
    case 's': case 'S':
        put_string(printer, directive, is_wide);
        return;
    case 'c': case 'C':
        put_character(printer, directive, is_wide);
        return;
    case 'd': case 'i': case 'u': case 'x': case 'X': case 'o':
        put_integer(printer, directive);
        return;
    case 'p':
        directive->kind = 'X';
        directive->precision = 2 * sizeof(void *);
        directive->size = INT64_SIZE;
        put_integer(printer, directive);
        return;
    case 'a': case 'A': case 'e': case 'E': case 'f': case 'F': case 'g': case 'G':
        if (directive->size == LONG_DOUBLE_SIZE)
            put_number(printer, directive, "L", directive->width, directive->precision, va_arg(printer->arguments, long double));
        else
            put_number(printer, directive, "", directive->width, directive->precision, va_arg(printer->arguments, double));
        return;
    case 'n':
        errno = EINVAL;
        printer->has_failed = true;
        return;
    default:
        put(printer, &directive->kind, 1);
    }
}

const char *quorate_read_size(const char *format, enum size *size)
{
    static const struct { const char *text; enum size size; } sizes[] = {
        {"hh", BYTE_SIZE}, {"h", SHORT_SIZE}, {"ll", INT64_SIZE}, {"l", LONG_SIZE}, {"I64", INT64_SIZE}, {"I32", INT_SIZE}, {"I", INT64_SIZE},
        {"j", INT64_SIZE}, {"z", INT64_SIZE}, {"t", INT64_SIZE}, {"w", WIDE_SIZE}, {"L", LONG_DOUBLE_SIZE},
    };
    *size = INT_SIZE;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        size_t length = strlen(sizes[i].text);
        if (!strncmp(format, sizes[i].text, length)) {
            *size = sizes[i].size;
            return format + length;
        }
    }
    return format;
}

/* Reads a number from the format, or from the arguments for an asterisk. */
static const char *read_number(struct printer *printer, const char *format, int *number)
{
    if (*format == '*') {
        *number = va_arg(printer->arguments, int);
        return format + 1;
    }
    for (*number = 0; *format >= '0' && *format <= '9'; format++)
        *number = *number > INT_MAX / 10 - 1 ? *number : *number * 10 + (*format - '0');
    return format;
}

/* Formats the directive that follows a percent sign, and returns the rest of the format. */
static const char *put_directive(struct printer *printer, const char *format)
{
    struct directive directive = {.precision = -1};
    for (size_t flags = 0; *format && strchr("-+ #0", *format); format++)
        if (!strchr(directive.flags, *format) && flags < sizeof directive.flags - 1)
            directive.flags[flags++] = *format;
    format = read_number(printer, format, &directive.width);
    if (directive.width < 0) {
        directive.width = directive.width == INT_MIN ? 0 : -directive.width;
        if (!strchr(directive.flags, '-'))
            memmove(directive.flags + 1, directive.flags, sizeof directive.flags - 2), directive.flags[0] = '-';
    }
    if (*format == '.')
        format = read_number(printer, format + 1, &directive.precision);
    format = quorate_read_size(format, &directive.size);
    if (!*format)
        return format;
    directive.kind = *format;
    put_argument(printer, &directive);
    return format + 1;
}

/* Returns the formatted string, which the caller frees. Returns null and sets errno if out of memory, or for %n, which
 * Windows refuses. */
static char *made(const char *format, bool is_wide, va_list arguments, size_t *length)
{
    struct printer printer = {.is_wide = is_wide};
    va_copy(printer.arguments, arguments);
    more(&printer, 0);
    while (*format) {
        size_t plain = strcspn(format, "%");
        put(&printer, format, plain);
        format += plain;
        if (*format == '%')
            format = put_directive(&printer, format + 1);
    }
    va_end(printer.arguments);
    if (printer.has_failed) {
        free(printer.text);
        return NULL;
    }
    printer.text[printer.length] = 0;
    *length = printer.length;
    return printer.text;
}

static char *made_wide(const unit *format, va_list arguments, size_t *length)
{
    char *copy = quorate_utf8_copy(format), *text = copy ? made(copy, true, arguments, length) : NULL;
    free(copy);
    return text;
}

/* Writes to a file, replacing unpaired surrogates, which are three bytes here, with U+FFFD. */
static int write_out(FILE *file, char *text, size_t length, int count)
{
    if (!text)
        return -1;
    for (size_t i = 0; i + 2 < length; i++)
        if ((uint8_t)text[i] == 0xED && (uint8_t)text[i + 1] >= 0xA0)
            memcpy(text + i, "\xEF\xBF\xBD", 3);
    bool is_written = fwrite(text, 1, length, file) == length;
    free(text);
    return is_written ? count : -1;
}

int quorate_vfwprintf(FILE *file, const unit *format, va_list arguments)
{
    size_t length = 0;
    char *text = made_wide(format, arguments, &length);
    return write_out(file, text, length, text ? (int)quorate_to_utf16(text, length, NULL) : -1);
}

int quorate_vfprintf(FILE *file, const char *format, va_list arguments)
{
    size_t length = 0;
    char *text = made(format, false, arguments, &length);
    return write_out(file, text, length, (int)length);
}

/* Writes as much as fits, with a terminator. Returns the full length, or -1. */
int quorate_vsnwprintf(unit *out, size_t room, const unit *format, va_list arguments)
{
    size_t length = 0;
    char *text = made_wide(format, arguments, &length);
    unit *wide = text ? malloc((length + 1) * sizeof *wide) : NULL;
    int units = -1;
    if (wide) {
        units = (int)quorate_to_utf16(text, length, wide);
        size_t fitting = (size_t)units < room ? (size_t)units : room ? room - 1 : 0;
        if (room) {
            memcpy(out, wide, fitting * sizeof *wide);
            out[fitting] = 0;
        }
    }
    free(wide);
    free(text);
    return units;
}

int quorate_vsnprintf(char *out, size_t room, const char *format, va_list arguments)
{
    size_t length = 0;
    char *text = made(format, false, arguments, &length);
    if (text && room) {
        size_t fitting = length < room ? length : room - 1;
        memcpy(out, text, fitting);
        out[fitting] = 0;
    }
    free(text);
    return text ? (int)length : -1;
}

/* Returns -1 if the output does not fit. */
int quorate_vswprintf(unit *out, size_t room, const unit *format, va_list arguments)
{
    int units = quorate_vsnwprintf(out, room, format, arguments);
    return units >= 0 && (size_t)units < room ? units : -1;
}

int quorate_vwprintf(const unit *format, va_list arguments)
{
    return quorate_vfwprintf(stdout, format, arguments);
}

int quorate_vprintf(const char *format, va_list arguments)
{
    return quorate_vfprintf(stdout, format, arguments);
}

#define PASSED_ON(call)                 \
    va_list arguments;                  \
    va_start(arguments, format);        \
    int count = call;                   \
    va_end(arguments);                  \
    return count

int quorate_wprintf(const unit *format, ...)
{
    PASSED_ON(quorate_vfwprintf(stdout, format, arguments));
}

int quorate_fwprintf(FILE *file, const unit *format, ...)
{
    PASSED_ON(quorate_vfwprintf(file, format, arguments));
}

int quorate_swprintf(unit *out, size_t room, const unit *format, ...)
{
    PASSED_ON(quorate_vswprintf(out, room, format, arguments));
}

int quorate_unbounded_vswprintf(unit *out, const unit *format, va_list arguments)
{
    return quorate_vsnwprintf(out, INT_MAX, format, arguments);
}

int quorate_unbounded_swprintf(unit *out, const unit *format, ...)
{
    PASSED_ON(quorate_unbounded_vswprintf(out, format, arguments));
}

int quorate_printf(const char *format, ...)
{
    PASSED_ON(quorate_vfprintf(stdout, format, arguments));
}

int quorate_fprintf(FILE *file, const char *format, ...)
{
    PASSED_ON(quorate_vfprintf(file, format, arguments));
}

int quorate_snprintf(char *out, size_t room, const char *format, ...)
{
    PASSED_ON(quorate_vsnprintf(out, room, format, arguments));
}

int quorate_sprintf(char *out, const char *format, ...)
{
    PASSED_ON(quorate_vsnprintf(out, INT_MAX, format, arguments));
}

int quorate_fputws(const unit *text, FILE *file)
{
    char *copy = quorate_utf8_copy(text);
    return write_out(file, copy, copy ? strlen(copy) : 0, 0);
}

int quorate_putws(const unit *text)
{
    return quorate_fputws(text, stdout) < 0 || putchar('\n') == EOF ? -1 : 0;
}

unsigned quorate_fputwc(unit character, FILE *file)
{
    const unit text[2] = {character, 0};
    return quorate_fputws(text, file) < 0 ? 0xFFFF : character;
}

unsigned quorate_putwchar(unit character)
{
    return quorate_fputwc(character, stdout);
}
