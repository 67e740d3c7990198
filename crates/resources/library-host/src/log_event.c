/* LogEvent, which takes as many arguments as its text asks for: numbers and pointers, 64 bits each. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

enum { ARGUMENTS_MAX = 99 };

/* In Rust. */
size_t quorate_log_arguments(const uint16_t *format);
void quorate_log(void *resource, int32_t level, const uint16_t *format, const uint64_t *arguments, size_t count);

void quorate_log_event(void *resource, int32_t level, const uint16_t *format, ...)
{
    uint64_t arguments[ARGUMENTS_MAX];
    size_t count = quorate_log_arguments(format);
    va_list list;
    va_start(list, format);
    for (size_t i = 0; i < count && i < ARGUMENTS_MAX; i++) {
        arguments[i] = va_arg(list, uint64_t);
    }
    va_end(list);
    quorate_log(resource, level, format, arguments, count);
}
