/* FormatMessage: system messages for error codes, and the program's own messages with inserts (%1, %2!u!).
 * The narrow variant uses UTF-8 throughout. */
#include "../include/clusapi.h"
#include "text.h"
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { ALLOCATE_BUFFER = 0x100, IGNORE_INSERTS = 0x200, FROM_STRING = 0x400, ARGUMENT_ARRAY = 0x2000, MAX_WIDTH = 0xFF };
enum { NO_MESSAGE = 317, ARGUMENTS_MAX = 99, STYLE_MAX = 32 };

int quorate_vsnwprintf(unit *out, size_t room, const unit *format, va_list arguments);

/* The codes for which libclusapi has no name. */
static const struct {
    uint32_t code;
    const char *name;
} names[] = {
#include "codes.inc"
};

static const struct {
    const char *name, *text;
} sentences[] = {
#include "messages.inc"
};

struct message {
    unit *text;
    size_t length, room;
    /* Whether string arguments are narrow. */
    BOOL is_narrow;
};

/* Reserves space for `units` more code units and a terminator. */
static unit *more(struct message *message, size_t units)
{
    if (message->length + units >= message->room) {
        size_t room = (message->length + units + 1) * 2;
        unit *text = realloc(message->text, room * sizeof *text);
        if (!text)
            return NULL;
        message->text = text;
        message->room = room;
    }
    return message->text + message->length;
}

static BOOL put(struct message *message, unit character)
{
    unit *to = more(message, 1);
    if (!to)
        return FALSE;
    *to = character;
    message->length++;
    return TRUE;
}

static BOOL put_formatted(struct message *message, const unit *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    int units = quorate_vsnwprintf(NULL, 0, format, arguments);
    va_end(arguments);
    unit *to = units < 0 ? NULL : more(message, (size_t)units);
    if (!to)
        return FALSE;
    va_start(arguments, format);
    quorate_vsnwprintf(to, (size_t)units + 1, format, arguments);
    va_end(arguments);
    message->length += (size_t)units;
    return TRUE;
}

/* Parses an insert's argument number and printf format, and returns the rest of the message. */
static const unit *read_insert(const unit *text, unsigned *number, unit *style, BOOL is_narrow)
{
    for (*number = 0; *text >= '0' && *text <= '9' && *number < 10; text++)
        *number = *number * 10 + (*text - '0');
    size_t length = 0;
    style[length++] = '%';
    if (*text == '!') {
        const unit *end = text + 1;
        while (*end && *end != '!')
            end++;
        if (*end && end - text < STYLE_MAX - 3) {
            for (text++; text < end; text++)
                style[length++] = *text;
            text++;
        }
    }
    if (length == 1)
        style[length++] = 's';
    if (is_narrow && style[length - 1] == 's' && style[length - 2] != 'h' && style[length - 2] != 'l') {
        style[length - 1] = 'h';
        style[length++] = 's';
    }
    style[length] = 0;
    return text;
}

/* Translates the character after a percent sign that does not begin an insert. */
static unit escaped(unit character)
{
    return character == 'n' ? '\n' : character == 'r' ? '\r' : character == 't' ? '\t' : character;
}

static BOOL fill(struct message *message, const unit *text, const uint64_t *arguments)
{
    unit style[STYLE_MAX];
    unsigned number;
    while (*text) {
        if (*text != '%' || !text[1]) {
            if (!put(message, *text++))
                return FALSE;
            continue;
        }
        text++;
        if (*text == '0')
            return TRUE;
        if (*text < '1' || *text > '9' || !arguments) {
            /* If inserts are to be ignored, they are copied unchanged. */
            BOOL is_argument = *text >= '1' && *text <= '9';
            if ((is_argument && !put(message, '%')) || !put(message, is_argument ? *text : escaped(*text)))
                return FALSE;
            text++;
            continue;
        }
        text = read_insert(text, &number, style, message->is_narrow);
        if (!put_formatted(message, style, arguments[number - 1]))
            return FALSE;
    }
    return TRUE;
}

/* Counts the arguments that a message takes. */
static unsigned count(const unit *text)
{
    unit style[STYLE_MAX];
    unsigned most = 0, number;
    while (*text) {
        if (*text++ != '%' || !*text)
            continue;
        if (*text < '1' || *text > '9') {
            text++;
            continue;
        }
        text = read_insert(text, &number, style, FALSE);
        most = number > most ? number : most;
    }
    return most;
}

static BOOL fill_from(struct message *message, const unit *text, uint32_t flags, va_list *arguments)
{
    uint64_t all[ARGUMENTS_MAX] = {0};
    if (flags & IGNORE_INSERTS || !arguments)
        return fill(message, text, NULL);
    if (flags & ARGUMENT_ARRAY) {
        memcpy(all, (const void *)arguments, count(text) * sizeof *all);
    } else {
        va_list list;
        va_copy(list, *arguments);
        for (unsigned i = 0, most = count(text); i < most; i++)
            all[i] = va_arg(list, uint64_t);
        va_end(list);
    }
    return fill(message, text, all);
}

static BOOL put_sentence(struct message *message, const char *name)
{
    for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++)
        if (!strcmp(sentences[i].name, name))
            return put_formatted(message, u"%hs", sentences[i].text);
    return put_formatted(message, u"The call failed with %hs.", name);
}

/* Appends the message for a code, which may be wrapped in an HRESULT, with the line ending of system messages. */
static BOOL put_system_message(struct message *message, uint32_t code, uint32_t flags)
{
    code = (code & 0xFFFF0000) == 0x80070000 ? code & 0xFFFF : code;
    const char *name = quorate_ErrorName(code);
    for (size_t i = 0; !name && i < sizeof names / sizeof *names; i++)
        if (names[i].code == code)
            name = names[i].name;
    if (!name || !put_sentence(message, name))
        return FALSE;
    return (flags & MAX_WIDTH) == MAX_WIDTH ? put(message, ' ') : put(message, '\r') && put(message, '\n');
}

static uint32_t give(const struct message *message, uint32_t flags, WCHAR *buffer, uint32_t size)
{
    size_t length = message->length;
    if (flags & ALLOCATE_BUFFER) {
        size_t units = size > length ? size : length + 1;
        WCHAR *allocated = LocalAlloc(LMEM_FIXED, units * sizeof *allocated);
        memcpy(buffer, &allocated, sizeof allocated);
        buffer = allocated;
        if (!buffer)
            return 0;
    } else if (size <= length) {
        SetLastError(ERROR_INSUFFICIENT_BUFFER);
        return 0;
    }
    memcpy(buffer, message->text, length * sizeof *buffer);
    buffer[length] = 0;
    return (uint32_t)length;
}

static BOOL make(struct message *message, uint32_t flags, const unit *source, uint32_t code, va_list *arguments)
{
    BOOL is_made = flags & FROM_STRING ? source && fill_from(message, source, flags, arguments) : put_system_message(message, code, flags);
    if (is_made && more(message, 0))
        return TRUE;
    SetLastError(flags & FROM_STRING ? ERROR_INVALID_PARAMETER : NO_MESSAGE);
    return FALSE;
}

uint32_t FormatMessageW(uint32_t flags, const void *source, uint32_t code, uint32_t language, WCHAR *buffer, uint32_t size, va_list *arguments)
{
    (void)language;
    struct message message = {0};
    uint32_t length = make(&message, flags, source, code, arguments) ? give(&message, flags, buffer, size) : 0;
    free(message.text);
    return length;
}

static uint32_t give_narrow(const struct message *message, uint32_t flags, char *buffer, uint32_t size)
{
    size_t length = quorate_to_utf8(message->text, message->length, NULL);
    if (flags & ALLOCATE_BUFFER) {
        char *allocated = LocalAlloc(LMEM_FIXED, size > length ? size : length + 1);
        memcpy(buffer, &allocated, sizeof allocated);
        buffer = allocated;
        if (!buffer)
            return 0;
    } else if (size <= length) {
        SetLastError(ERROR_INSUFFICIENT_BUFFER);
        return 0;
    }
    quorate_to_utf8(message->text, message->length, buffer);
    buffer[length] = 0;
    return (uint32_t)length;
}

uint32_t FormatMessageA(uint32_t flags, const void *source, uint32_t code, uint32_t language, char *buffer, uint32_t size, va_list *arguments)
{
    (void)language;
    struct message message = {.is_narrow = TRUE};
    unit *text = flags & FROM_STRING && source ? quorate_utf16_copy(source) : NULL;
    uint32_t length = make(&message, flags, text, code, arguments) ? give_narrow(&message, flags, buffer, size) : 0;
    free(message.text);
    free(text);
    return length;
}
