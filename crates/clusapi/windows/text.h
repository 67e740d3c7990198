/* UTF-16 strings and their conversion to and from UTF-8. */
#ifndef QUORATE_TEXT_H
#define QUORATE_TEXT_H

#include <stddef.h>
#include <stdint.h>

typedef uint16_t unit;

size_t quorate_wcslen(const unit *text);

/* Both functions return the length of the result and write it if `out` is not null; neither writes a terminator. An
 * unpaired surrogate converts to three bytes and back; invalid UTF-8 becomes U+FFFD. */
size_t quorate_to_utf8(const unit *text, size_t units, char *out);
size_t quorate_to_utf16(const char *text, size_t bytes, unit *out);

/* These return a newly allocated, terminated copy, or null if out of memory. */
char *quorate_utf8_copy(const unit *text);
unit *quorate_utf16_copy(const char *text);

#endif
