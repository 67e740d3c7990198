/* The scanf family as on Windows: strings are wide in the wide functions and narrow in the others, and %S the other way
 * round; a long has 32 bits, so that %lu fills a DWORD. The _s functions take a buffer size after each string argument.
 * All functions read UTF-8. */
#include "format.h"
#include "text.h"
#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The input: a file or a string. */
struct scanner {
    FILE *file;
    const char *text;
    int count, assigned;
    bool is_wide, is_bounded, is_too_long;
    va_list arguments;
};

/* The characters that one directive consumes, up to its field width. */
struct token {
    char *text;
    size_t length, room;
    int left;
};

struct directive {
    bool is_skipped;
    int width;
    enum size size;
    char kind;
    /* The bytes that %[ accepts. */
    bool set[256];
};

static int peek(struct scanner *scanner)
{
    if (scanner->text)
        return *scanner->text ? (unsigned char)*scanner->text : EOF;
    int next = getc(scanner->file);
    return next == EOF ? EOF : ungetc(next, scanner->file);
}

/* Returns how many of the program's characters a UTF-8 byte stands for. */
static int units(const struct scanner *scanner, int byte)
{
    return !scanner->is_wide ? 1 : (byte & 0xC0) == 0x80 ? 0 : byte >= 0xF0 ? 2 : 1;
}

static void skip(struct scanner *scanner)
{
    int byte = scanner->text ? (unsigned char)*scanner->text++ : getc(scanner->file);
    scanner->count += units(scanner, byte);
}

static void skip_spaces(struct scanner *scanner)
{
    while (peek(scanner) != EOF && isspace(peek(scanner)))
        skip(scanner);
}

/* Consumes the next byte if it is in the set and fits. */
static bool take(struct scanner *scanner, struct token *token, const bool *set)
{
    int next = peek(scanner);
    if (next == EOF || !set[next] || units(scanner, next) > token->left)
        return false;
    if (token->length + 1 >= token->room) {
        size_t room = token->room ? token->room * 2 : 64;
        char *text = realloc(token->text, room);
        if (!text)
            return false;
        token->text = text;
        token->room = room;
    }
    token->left -= units(scanner, next);
    token->text[token->length++] = (char)next;
    token->text[token->length] = 0;
    skip(scanner);
    return true;
}

static bool take_of(struct scanner *scanner, struct token *token, const char *letters)
{
    bool set[256] = {false};
    for (; *letters; letters++)
        set[(unsigned char)*letters] = true;
    return take(scanner, token, set);
}

static size_t take_digits(struct scanner *scanner, struct token *token, int base)
{
    char digits[] = "0123456789abcdefABCDEF";
    if (base < 16)
        digits[base] = 0;
    size_t before = token->length;
    while (take_of(scanner, token, digits))
        ;
    return token->length - before;
}

static void *place(struct scanner *scanner, const struct directive *directive)
{
    return directive->is_skipped ? NULL : va_arg(scanner->arguments, void *);
}

static void put_integer(void *to, enum size size, unsigned long long number)
{
    if (size == BYTE_SIZE)
        *(uint8_t *)to = (uint8_t)number;
    else if (size == SHORT_SIZE)
        *(uint16_t *)to = (uint16_t)number;
    else if (size == INT64_SIZE)
        *(uint64_t *)to = number;
    else
        *(uint32_t *)to = (uint32_t)number;
}

static bool scan_integer(struct scanner *scanner, const struct directive *directive, struct token *token)
{
    int base = strchr("xXp", directive->kind) ? 16 : directive->kind == 'o' ? 8 : directive->kind == 'i' ? 0 : 10;
    take_of(scanner, token, "+-");
    size_t digits = 0;
    if ((base == 0 || base == 16) && take_of(scanner, token, "0")) {
        digits = 1;
        base = take_of(scanner, token, "xX") ? 16 : base == 0 ? 8 : 16;
    }
    base = base ? base : 10;
    if (digits + take_digits(scanner, token, base) == 0)
        return false;
    void *to = place(scanner, directive);
    if (to)
        put_integer(to, directive->kind == 'p' ? INT64_SIZE : directive->size, strtoull(token->text, NULL, base));
    return true;
}

static bool scan_real(struct scanner *scanner, const struct directive *directive, struct token *token)
{
    take_of(scanner, token, "+-");
    size_t digits = take_digits(scanner, token, 10);
    if (take_of(scanner, token, "."))
        digits += take_digits(scanner, token, 10);
    if (!digits)
        return false;
    if (take_of(scanner, token, "eE")) {
        take_of(scanner, token, "+-");
        take_digits(scanner, token, 10);
    }
    void *to = place(scanner, directive);
    if (to && directive->size == LONG_DOUBLE_SIZE)
        *(long double *)to = strtold(token->text, NULL);
    else if (to && directive->size == LONG_SIZE)
        *(double *)to = strtod(token->text, NULL);
    else if (to)
        *(float *)to = strtof(token->text, NULL);
    return true;
}

/* Stores the string, with a terminator unless the directive is %c. If it does not fit, stores an empty string and stops
 * scanning. */
static bool put_text(struct scanner *scanner, const struct directive *directive, const struct token *token)
{
    bool is_other = directive->kind == 'S' || directive->kind == 'C', is_wide = scanner->is_wide != is_other;
    if (directive->size == SHORT_SIZE)
        is_wide = false;
    else if (directive->size == LONG_SIZE || directive->size == WIDE_SIZE)
        is_wide = true;
    void *to = place(scanner, directive);
    if (!to)
        return true;
    size_t ends = directive->kind != 'c' && directive->kind != 'C';
    size_t length = is_wide ? quorate_to_utf16(token->text, token->length, NULL) : token->length;
    size_t room = scanner->is_bounded ? va_arg(scanner->arguments, unsigned) : SIZE_MAX;
    bool fits = length + ends <= room;
    if (fits && is_wide)
        quorate_to_utf16(token->text, token->length, to);
    else if (fits)
        memcpy(to, token->text, token->length);
    size_t end = fits ? length : 0;
    if ((fits && ends) || (!fits && room)) {
        if (is_wide)
            ((unit *)to)[end] = 0;
        else
            ((char *)to)[end] = 0;
    }
    scanner->is_too_long = !fits;
    return fits;
}

static bool scan_text(struct scanner *scanner, const struct directive *directive, struct token *token)
{
    bool set[256];
    for (int byte = 0; byte < 256; byte++)
        set[byte] = directive->kind == '[' ? directive->set[byte] : strchr("cC", directive->kind) ? true : !isspace(byte);
    while (take(scanner, token, set))
        ;
    return token->length && put_text(scanner, directive, token);
}

/* Parses the set of %[ and returns the rest of the format. */
static const char *read_set(const char *format, bool *set)
{
    bool is_not = *format == '^';
    format += is_not;
    memset(set, is_not, 256 * sizeof *set);
    const char *begin = format;
    for (; *format && (*format != ']' || format == begin); format++) {
        unsigned char from = (unsigned char)*format, to = from;
        if (format[1] == '-' && format[2] && format[2] != ']') {
            to = (unsigned char)format[2];
            format += 2;
        }
        for (int byte = from; byte <= to; byte++)
            set[byte] = !is_not;
    }
    return *format ? format + 1 : format;
}

/* Parses the directive that follows a percent sign, and returns the rest of the format. */
static const char *read_directive(const char *format, struct directive *directive)
{
    directive->is_skipped = *format == '*';
    format += directive->is_skipped;
    for (; isdigit((unsigned char)*format); format++)
        directive->width = directive->width > INT_MAX / 10 - 1 ? directive->width : directive->width * 10 + (*format - '0');
    format = quorate_read_size(format, &directive->size);
    directive->kind = *format;
    if (*format)
        format++;
    return directive->kind == '[' ? read_set(format, directive->set) : format;
}

static bool scan(struct scanner *scanner, const struct directive *directive)
{
    bool is_character = strchr("cC", directive->kind) != NULL;
    struct token token = {.left = directive->width ? directive->width : is_character ? 1 : INT_MAX};
    bool is_there = false;
    if (!is_character && directive->kind != '[')
        skip_spaces(scanner);
    if (strchr("diuxXop", directive->kind))
        is_there = scan_integer(scanner, directive, &token);
    else if (strchr("aAeEfFgG", directive->kind))
        is_there = scan_real(scanner, directive, &token);
    else if (strchr("sScC[", directive->kind))
        is_there = scan_text(scanner, directive, &token);
    free(token.text);
    scanner->assigned += is_there && !directive->is_skipped;
    return is_there;
}

/* Returns whether the whole format matched. */
static bool scan_all(struct scanner *scanner, const char *format)
{
    while (*format) {
        struct directive directive = {.width = 0};
        if (isspace((unsigned char)*format)) {
            skip_spaces(scanner);
            format++;
            continue;
        }
        bool is_plain = *format != '%' || format[1] == '%';
        if (is_plain) {
            format += *format == '%';
            if (peek(scanner) != (unsigned char)*format)
                return false;
            skip(scanner);
            format++;
            continue;
        }
        format = read_directive(format + 1, &directive);
        if (directive.kind == 'n')
            put_integer(va_arg(scanner->arguments, void *), directive.size, (unsigned long long)scanner->count);
        else if (!directive.kind || !scan(scanner, &directive))
            return false;
    }
    return true;
}

/* Returns the number of arguments assigned, or EOF if the input ended before the first. */
static int assigned(struct scanner *scanner, const char *format)
{
    bool is_over = !scan_all(scanner, format) && !scanner->is_too_long && peek(scanner) == EOF;
    return scanner->assigned || !is_over ? scanner->assigned : EOF;
}

/* Defines one function for each input source and string width, with and without buffer sizes. */
#define SCANF(name, is_wide_here, is_bounded_here, declared, from_file, from_text, copied)                       \
    int quorate_##name(declared, ...)                                                                            \
    {                                                                                                            \
        struct scanner scanner = {.is_wide = is_wide_here, .is_bounded = is_bounded_here, .file = from_file};    \
        char *text = from_text, *directives = copied;                                                            \
        scanner.text = text;                                                                                     \
        va_start(scanner.arguments, format);                                                                     \
        int count = directives && (text || scanner.file) ? assigned(&scanner, directives) : EOF;                                        \
        va_end(scanner.arguments);                                                                               \
        if (is_wide_here) {                                                                                      \
            free(text);                                                                                          \
            free(directives);                                                                                    \
        }                                                                                                        \
        return count;                                                                                            \
    }
#define COMMA ,
#define FAMILY(suffix, is_bounded)                                                                                                          \
    SCANF(scanf##suffix, false, is_bounded, const char *format, stdin, NULL, (char *)format)                                                \
    SCANF(fscanf##suffix, false, is_bounded, FILE *file COMMA const char *format, file, NULL, (char *)format)                               \
    SCANF(sscanf##suffix, false, is_bounded, const char *from COMMA const char *format, NULL, (char *)from, (char *)format)                 \
    SCANF(wscanf##suffix, true, is_bounded, const unit *format, stdin, NULL, quorate_utf8_copy(format))                                     \
    SCANF(fwscanf##suffix, true, is_bounded, FILE *file COMMA const unit *format, file, NULL, quorate_utf8_copy(format))                    \
    SCANF(swscanf##suffix, true, is_bounded, const unit *from COMMA const unit *format, NULL, quorate_utf8_copy(from), quorate_utf8_copy(format))

FAMILY(, false)
FAMILY(_s, true)
